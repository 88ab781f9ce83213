using System.Buffers;
using Barnabas.Configuration;
using Barnabas.Configuration.Validation;

namespace Barnabas.Connect.Http.Requests;

/// <summary>Parses configured headers of the form <c>Name: value|Other: value</c>.</summary>
internal static class HeaderLines
{
    private static readonly SearchValues<char> NameLetters = SearchValues.Create(
        "!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
    );

    /// <exception cref="ConfigException">A header is invalid.</exception>
    public static IReadOnlyList<(string Name, string Value)> Parse(string key, string text, string separator)
    {
        var headers = new List<(string, string)>();
        foreach (var part in text.Split(separator, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var colon = part.IndexOf(':', StringComparison.Ordinal);
            if (colon < 1)
                throw new ConfigException(key, ConfigValue.Hidden, "headers must be given as Name: value, separated by " + separator);
            var (name, value) = (part[..colon].Trim(), part[(colon + 1)..].Trim());
            if (name.AsSpan().ContainsAnyExcept(NameLetters))
                throw new ConfigException(key, ConfigValue.Hidden, $"the name of header {headers.Count + 1} is not valid");
            if (value.Any(char.IsControl))
                throw new ConfigException(key, ConfigValue.Hidden, $"the value of {name} has a line break or another control character");
            headers.Add((name, value));
        }

        return headers;
    }
}
