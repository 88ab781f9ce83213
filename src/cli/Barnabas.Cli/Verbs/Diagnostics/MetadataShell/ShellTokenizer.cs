using System.Text;

namespace Barnabas.Cli.Verbs.Diagnostics.MetadataShell;

/// <summary>Splits a line into arguments, with shell-style quoting and escaping.</summary>
internal static class ShellTokenizer
{
    public static List<string> Split(string line)
    {
        var tokens = new List<string>();
        var word = new StringBuilder();
        var quote = '\0';
        var isOpen = false;
        for (var at = 0; at < line.Length; at++)
        {
            var letter = line[at];
            if (letter == '\\' && at + 1 < line.Length && line[at + 1] is '\\' or '"' or '\'' or ' ')
            {
                word.Append(line[++at]);
                isOpen = true;
            }
            else if (quote != '\0' && letter == quote)
                quote = '\0';
            else if (quote == '\0' && letter is '"' or '\'')
                (quote, isOpen) = (letter, true);
            else if (quote == '\0' && char.IsWhiteSpace(letter))
            {
                if (isOpen)
                    tokens.Add(word.ToString());
                word.Clear();
                isOpen = false;
            }
            else
            {
                word.Append(letter);
                isOpen = true;
            }
        }

        if (isOpen)
            tokens.Add(word.ToString());
        return tokens;
    }
}
