using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Barnabas.Configuration.Security;
using Barnabas.WebConsole.Connecting;

namespace Barnabas.Cli.Verbs.Admin.Apply.Planning;

/// <summary>Replaces the secrets in a connector's configuration by environment variables, whose names depend only on the connector and the key.</summary>
internal static partial class SecretVariables
{
    /// <summary>Whether a worker has returned a mask instead of a value.</summary>
    public static bool IsMasked(string value) => SecretText.IsMasked(value) || (value.Length >= 3 && !value.AsSpan().ContainsAnyExcept('*', '•'));

    /// <summary>Returns the value of a key without its secrets.</summary>
    public static string Replace(string connector, ConnectorSecrets secrets, string key)
    {
        var value = secrets.Config[key];
        // A JAAS entry that already has a variable was written to be shown.
        var isTemplate = key.EndsWith("jaas.config", StringComparison.Ordinal) && SecretText.HasVariable(value);
        var ranges =
            key == "name" ? []
            : IsMasked(value) || (secrets.IsSecret(key) && !isTemplate) ? SecretText.FindLiterals(value)
            : SecretText.FindPossibleCredentials(key, value);
        var (text, count, next) = (new StringBuilder(), 0, 0);
        foreach (var range in ranges)
        {
            var name = $"{PartOf(connector, '-')}__{PartOf(key, '.')}{(++count == 1 ? "" : $"__{count}")}";
            text.Append(value, next, range.Start.Value - next).Append("${env:").Append(name).Append('}');
            next = range.End.Value;
        }
        return text.Append(value, next, value.Length - next).ToString();
    }

    // Other names get a hash, so that a-b, a_b and A-b do not share a secret.
    private static string PartOf(string name, char separator)
    {
        var part = OtherCharacters().Replace(name, "_").Trim('_').ToUpperInvariant();
        if (part is not [>= 'A' and <= 'Z', ..])
            part = "X" + part;
        return part.ToLowerInvariant().Replace('_', separator) == name
            ? part
            : $"{part}_{Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, 4)}";
    }

    [GeneratedRegex("[^A-Za-z0-9]+")]
    private static partial Regex OtherCharacters();
}
