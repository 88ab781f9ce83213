using System.Text.RegularExpressions;
using Barnabas.Configuration.Security;

namespace Barnabas.WebConsole.Connecting;

/// <summary>The secrets in one connector's configuration. Masks them for the browser and restores them in an edited configuration. Immutable.</summary>
internal sealed partial class ConnectorSecrets
{
    // A shorter secret is masked in messages only as a whole word.
    private const int MinSubstringLength = 8;

    // A query value that is this short would mask ordinary words of a message.
    private const int MaxWordLength = 3;

    // Kafka Connect itself defines these, so they can be shown even if the plugin is unknown.
    private static readonly string[] FrameworkKeys =
    [
        "name",
        "connector.class",
        "task.class",
        "tasks.max",
        "topics",
        "topics.regex",
        "key.converter",
        "value.converter",
        "header.converter",
        "transforms",
        "predicates",
    ];

    private readonly IReadOnlySet<string>? _passwordKeys;
    private readonly List<string> _secrets;

    /// <param name="config">The configuration in clear text.</param>
    /// <param name="passwordKeys">The keys of type PASSWORD. Null if the plugin's definition is unavailable, in which case all its values are masked.</param>
    public ConnectorSecrets(IReadOnlyDictionary<string, string> config, IReadOnlySet<string>? passwordKeys)
    {
        (Config, _passwordKeys) = (config, passwordKeys);
        _secrets =
        [
            .. config
                .SelectMany(pair => SecretsIn(pair.Key, pair.Value))
                .Concat(config.Keys.Select(key => Salt().Match(key).Value))
                .SelectMany(secret => (string[])[secret, Uri.UnescapeDataString(secret)])
                .Select(secret => secret.Trim())
                .Where(secret => secret.Length > 0 && secret != SecretText.Mask)
                .Distinct()
                .OrderByDescending(secret => secret.Length),
        ];
    }

    /// <summary>An instance without secrets, for a connector that does not exist.</summary>
    public static ConnectorSecrets None { get; } = new(new Dictionary<string, string>(), null);

    public IReadOnlyDictionary<string, string> Config { get; }

    /// <summary>Masks the salt that Debezium's <c>column.mask.hash</c> settings have in their name.</summary>
    public static string MaskKey(string key) => Salt().Replace(key, SecretText.Mask);

    /// <summary>Maps the masked form of each key that has a salt to the key. A number distinguishes several salts.</summary>
    public static Dictionary<string, string> SaltedKeys(IEnumerable<string> keys) =>
        keys.Where(key => Salt().IsMatch(key))
            .Order(StringComparer.Ordinal)
            .Index()
            .ToDictionary(key => MaskKey(key.Item) + (key.Index > 0 ? $"{key.Index + 1}" : ""), key => key.Item);

    /// <summary>Masks a value of the connector's configuration, or one that a task or the validation derived from it.</summary>
    public string MaskValue(string key, string value)
    {
        // A worker may return the resolved value of a variable.
        if (Config.TryGetValue(key, out var own) && SecretText.HasVariable(own))
            value = own;
        if (FrameworkKeys.Contains(key))
            return value;
        if (IsSecret(key))
            return SecretText.Hide(value, SecretText.FindLiterals(value));
        if (value != own)
            value = HideKnownSecrets(value);
        return SecretText.Hide(value, SecretText.FindPossibleCredentials(key, value));
    }

    /// <summary>Masks the secrets in an error message or a stack trace.</summary>
    public string MaskMessage(string message)
    {
        message = InvalidValue().Replace(message, match => IsSecretOrResolved(match.Groups["key"].Value) ? SecretText.Mask : match.Value);
        message = HideKnownSecrets(message);
        return SecretText.Hide(message, SecretText.FindCredentials(message, isMessage: true));
    }

    /// <summary>
    /// Replaces each masked value by the stored one. That requires the same key, an unedited value and unchanged connection settings; otherwise a user could
    /// read a secret by moving it to a visible key, or by sending it to another server.
    /// </summary>
    /// <returns>Null on success. On failure, <paramref name="edited"/> is unchanged.</returns>
    public RestoreError? TryRestore(Dictionary<string, string> edited)
    {
        var masked = edited
            .Keys.Where(key => SecretText.IsMasked(edited[key]) && edited[key] != Config.GetValueOrDefault(key))
            .Order(StringComparer.Ordinal)
            .ToList();
        var unknown = masked.FindAll(key => !Config.TryGetValue(key, out var stored) || MaskValue(key, stored).Trim() != edited[key].Trim());
        if (unknown.Count > 0)
            return new RestoreError(IsDestinationChanged: false, unknown);
        if (masked.Count > 0 && edited.Keys.Union(Config.Keys).Except(masked).Any(key => ChangesDestination(key, edited.GetValueOrDefault(key, ""))))
            return new RestoreError(IsDestinationChanged: true, masked);
        foreach (var key in masked)
            edited[key] = Config[key];
        return null;
    }

    /// <summary>Whether the whole value of a key is secret.</summary>
    public bool IsSecret(string key) => !FrameworkKeys.Contains(key) && (_passwordKeys is null || _passwordKeys.Contains(key) || SecretText.IsSecretKey(key));

    private bool IsSecretOrResolved(string key) => Config.TryGetValue(key, out var value) && (IsSecret(key) || SecretText.HasVariable(value));

    private bool ChangesDestination(string key, string value)
    {
        var stored = Config.GetValueOrDefault(key, "");
        return stored.Trim() != value.Trim()
            && (
                DestinationKey().IsMatch(key)
                || DestinationValue().IsMatch(value)
                || DestinationValue().IsMatch(stored)
                || Config.Values.Any(HostPlaceholder().IsMatch)
            );
    }

    private IEnumerable<string> SecretsIn(string key, string value)
    {
        var credentials = SecretText.FindCredentials(value, isMessage: false).Select(range => value[range]);
        if (!IsSecret(key))
            return credentials.Concat(SecretText.FindPossibleCredentials(key, value).Select(range => value[range]).Where(part => part.Length > MaxWordLength));
        // A message may quote a single header, or the password of user:password.
        var parts = value.Split([',', '|', ';', ':', '\n', ' ', '"']).Where(part => part.Length >= MinSubstringLength && !SecretText.HasVariable(value));
        return SecretText.FindLiterals(value).Select(range => value[range]).Concat(credentials).Concat(parts);
    }

    private string HideKnownSecrets(string text)
    {
        foreach (var secret in _secrets)
        {
            var found = new List<Range>();
            for (var start = text.IndexOf(secret, StringComparison.Ordinal); start >= 0; )
            {
                var end = start + secret.Length;
                var isWord = (start == 0 || !char.IsLetterOrDigit(text[start - 1])) && (end == text.Length || !char.IsLetterOrDigit(text[end]));
                if (isWord || secret.Length >= MinSubstringLength)
                    found.Add(start..end);
                start = text.IndexOf(secret, end, StringComparison.Ordinal);
            }
            if (found.Count > 0)
                text = SecretText.Hide(text, found);
        }
        return text;
    }

    [GeneratedRegex(@"(?<=column\.mask\.hash\..+\.with\.salt\.).+", RegexOptions.Singleline, matchTimeoutMilliseconds: 5_000)]
    private static partial Regex Salt();

    // The message of Kafka's ConfigException.
    [GeneratedRegex(@"(?<=Invalid value ).*?(?= for configuration (?<key>[^\s:]+))", RegexOptions.Singleline, matchTimeoutMilliseconds: 5_000)]
    private static partial Regex InvalidValue();

    // Settings that select the peer, the code that receives the secret, or how the secret is parsed and protected.
    [GeneratedRegex(
        @"url|uri|host|server|endpoint|address|proxy|bootstrap|broker|domain|region|account|instance|tenant|cluster|nodes|contact|seeds|dsn|jaas|ssl|tls|trust"
            + @"|target|destination|remote|gateway|protocol|mechanism|driver|dialect|provider|separator|(^|[._-])entit(y|ies)"
            + @"|connection[._-]?string|(^|[._-])(ports?|ip|addr)($|[._-])|auth.*type|\.class$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.NonBacktracking
    )]
    private static partial Regex DestinationKey();

    [GeneratedRegex(@"://|^\s*jdbc:|^\s*[\w.\[\]:-]*[\w\]]:\d{2,5}\s*(,|$)|^\s*\d+(\.\d+){3}\s*$", RegexOptions.NonBacktracking)]
    private static partial Regex DestinationValue();

    // Any other setting could supply the host of such a URL.
    [GeneratedRegex(@"://[^/?\s]*\{[^}:]*\}", RegexOptions.NonBacktracking)]
    private static partial Regex HostPlaceholder();
}

/// <summary>The reason why stored secrets were not restored.</summary>
/// <param name="IsDestinationChanged">True if connection settings changed; false if a mask was edited or has no stored value.</param>
/// <param name="Keys">The keys whose values the user must enter again.</param>
internal sealed record RestoreError(bool IsDestinationChanged, IReadOnlyList<string> Keys);
