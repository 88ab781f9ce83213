using Barnabas.Cli.Framework;

namespace Barnabas.Cli.Verbs.Server;

/// <summary>Applies <c>--override property=value</c> arguments to a node's properties.</summary>
internal static class Overrides
{
    /// <exception cref="VerbException">An argument is unexpected, or a property has no value.</exception>
    public static void Apply(Dictionary<string, string> properties, IReadOnlyList<string> arguments)
    {
        for (var at = 0; at < arguments.Count; at++)
        {
            string text;
            if (arguments[at].StartsWith("--override=", StringComparison.Ordinal))
                text = arguments[at]["--override=".Length..];
            else if (arguments[at] != "--override")
                throw new VerbException(
                    arguments[at].StartsWith('-')
                        ? $"{arguments[at].TrimStart('-')} is not a recognized option"
                        : $"Found non argument parameters: {arguments[at]}"
                );
            else if (++at == arguments.Count)
                throw new VerbException("Option override requires an argument");
            else
                text = arguments[at];
            var equals = text.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
                throw new VerbException($"Invalid command line properties: {text}");
            properties[text[..equals].Trim()] = text[(equals + 1)..].Trim();
        }
    }
}
