# Completes logship's commands and options, and otherwise file names.
_logship() {
    mapfile -t COMPREPLY < <(logship complete -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _logship logship
