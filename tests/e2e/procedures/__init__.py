"""The trial of operators' procedures: a cluster, the faults that hit it, and an operator who follows its advice."""
