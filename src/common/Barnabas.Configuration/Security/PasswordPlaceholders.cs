using System.Text.RegularExpressions;
using Barnabas.Configuration.Providers;
using Barnabas.Configuration.Validation;

namespace Barnabas.Configuration.Security;

/// <summary>Finds <c>${...}</c> in secret settings that nothing will replace, so that the placeholder text does not become the password.</summary>
internal static partial class PasswordPlaceholders
{
    /// <summary>The name of the setting that exempts the listed keys from the security checks at startup.</summary>
    public const string UncheckedKeys = "barnabas.unchecked.security.keys";

    private static readonly string[] SecretSuffixes = [".password", ".jaas.config", ".secret", ".secret.key", ".passphrase"];

    /// <param name="settings">The settings to check, before their variables are resolved.</param>
    /// <param name="file">The properties that declare the config providers and the exemptions.</param>
    /// <exception cref="ConfigException">A secret contains a variable of an undeclared provider, or is just a placeholder.</exception>
    public static void Check(IReadOnlyDictionary<string, string> settings, IReadOnlyDictionary<string, string> file)
    {
        foreach (var (key, value) in settings)
        {
            if (
                !value.Contains("${", StringComparison.Ordinal)
                || !SecretSuffixes.Any(suffix => key.EndsWith(suffix, StringComparison.Ordinal))
                || ConfigValue.SplitList(file.GetValueOrDefault(UncheckedKeys, "")).Contains(key)
            )
                continue;

            // A client's prefix (producer., consumer.) can have its own providers.
            var declared = file.Where(pair =>
                    pair.Key.EndsWith(ConfigVariables.Key, StringComparison.Ordinal)
                    && key.StartsWith(pair.Key[..^ConfigVariables.Key.Length], StringComparison.Ordinal)
                )
                .SelectMany(pair => ConfigValue.SplitList(pair.Value))
                .ToList();
            var problem =
                ProviderVariable().Matches(value).Any(match => !declared.Contains(match.Groups[1].Value))
                    ? $"a variable whose provider is not listed in {ConfigVariables.Key}"
                : BarePlaceholder().IsMatch(value) ? "a ${name} placeholder, which is expanded only in a JAAS file"
                : null;
            if (problem is not null)
            {
                throw new ConfigException(
                    $"{key} contains {problem}, so the placeholder text would become the secret. "
                        + $"Use a declared config provider or, if the text is meant literally, set {UncheckedKeys}={key}"
                );
            }
        }
    }

    [GeneratedRegex(@"\$\{([\w.-]+):[^}]+\}")]
    private static partial Regex ProviderVariable();

    [GeneratedRegex("""(^\s*|=\s*["'])\$\{[\w.-]+\}(\s*$|["'])""")]
    private static partial Regex BarePlaceholder();
}
