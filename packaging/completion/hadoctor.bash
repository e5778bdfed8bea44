# Sets `choices` for "COMMAND OPTION", for "COMMAND -" (its options) or "COMMAND " (its argument).
_hadoctor_choices() {
    case $1 in
@TABLE@
*) return 1;;
    esac
}

_hadoctor() {
    # Not COMP_WORDS: bash splits those at = and :, which occur in releases and agents.
    local line=${COMP_LINE:0:COMP_POINT} command= choices= words word
    read -ra words <<<"$line"
    [[ $line == *' ' ]] && words+=('')
    local current=${words[-1]} option=${words[-2]}
    ((${#words[@]} > 2)) && command=${words[1]}
    case $current in
        --*=*) option=${current%%=*} current=${current#*=};;
        -*) option=-;;
    esac
    _hadoctor_choices "$command $option" || _hadoctor_choices "$command "
    local last=${current##*,}
    read -ra words <<<"$choices"
    COMPREPLY=()
    for word in "${words[@]}"; do
        [[ ${word,,} == "${last,,}"* ]] || continue
        word=${current%"$last"}$word
        # Bash replaces only $2, the end of the current word.
        COMPREPLY+=("${word:${#current}-${#2}}")
        [[ $word == *= ]] && compopt -o nospace
    done
    return 0
}

complete -o default -F _hadoctor hadoctor
