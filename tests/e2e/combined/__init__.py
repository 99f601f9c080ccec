"""The parts of test_combined.py: an installation with every feature, and the actions of its operator."""
