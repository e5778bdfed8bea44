function __hadoctor_command
    contains -- $argv (commandline -opc)[2]
end

# Completes the last item of a list with commas.
function __hadoctor_words
    set -l before (commandline -ct | string replace -r -- '^--[^=]*=' '' | string match -r '.*,')
    printf '%s\n' "$before"$argv
end

@TABLE@
