using Barnabas.Configuration;
using Barnabas.Configuration.Providers;
using Barnabas.Connect.Config;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Secrets;

/// <summary>
/// A configuration with its variables resolved at one point in time. Masks the resolved values in messages, and restores
/// the variables in task configurations before they are stored (KAFKA-5117). Immutable.
/// </summary>
internal sealed partial class ConnectorSecrets
{
    private const int MaxNamedProviders = 10;

    private static readonly ConfigVariables NoProviders = ConfigVariables.Of(new Dictionary<string, string>());

    private readonly IReadOnlyDictionary<string, string> _raw;
    private readonly ConfigDef? _definition;
    private readonly List<Use> _uses = [];
    private readonly SecretMask _restorer;
    private readonly SecretMask _passwordRestorer;
    private readonly SecretMask _uniqueMask;

    /// <summary>Resolves a configuration. Each variable is read once, and its value is not searched for further variables.</summary>
    /// <param name="raw">The configuration with variables.</param>
    /// <param name="variables">The worker's providers.</param>
    /// <param name="definition">The connector's settings, if its class is known.</param>
    /// <param name="task">For a task configuration, the variables that it may use.</param>
    /// <exception cref="ConfigException">A variable cannot be resolved.</exception>
    public ConnectorSecrets(IReadOnlyDictionary<string, string> raw, ConfigVariables variables, ConfigDef? definition, TaskVariables? task = null)
    {
        _raw = raw;
        _definition = definition;
        var values = new Dictionary<string, string>();
        var resolved = new Dictionary<string, string>();
        foreach (var (name, text) in raw)
        {
            var value = resolved[name] = task is null ? variables.Resolve(text, values) : task.Resolve(text, trusted => variables.Resolve(trusted, values));
            _uses.AddRange(
                from variable in ConfigVariables.Find(text)
                where values.ContainsKey(variable)
                let isPassword = SecretPatterns.IsPassword(name, definition) || SecretPatterns.EmbeddedCredentials(value).Contains(values[variable])
                select new Use(name, variable, values[variable], isPassword)
            );
        }

        Resolved = resolved;
        _restorer = new SecretMask(
            _uses.Where(use => use.IsRestorable).Select(use => new Secret(use.Value, use.Variable) { IsCredentialOnly = !IsUnique(use.Value) }),
            StringComparison.Ordinal
        );
        _passwordRestorer = new SecretMask(_uses.Where(use => use.IsRestorable).Select(use => new Secret(use.Value, use.Variable)), StringComparison.Ordinal);
        _uniqueMask = MaskOf(_uses.Where(use => IsUnique(use.Value)), isStrict: false);
        Mask = MaskOf(_uses.Where(use => use.IsPassword || use.Value.Trim().Length >= SecretPatterns.MinLength), isStrict: false)
            .With(new SecretMask(SecretPatterns.Passwords(resolved, definition).Concat(SecretPatterns.BasicCredentials(resolved, definition))));
    }

    /// <summary>The configuration with variables replaced by their values.</summary>
    public IReadOnlyDictionary<string, string> Resolved { get; }

    /// <summary>Masks the values of variables and literal passwords.</summary>
    public SecretMask Mask { get; }

    /// <summary>The values of the settings that have variables, each with and without its variables resolved.</summary>
    public IEnumerable<(string Raw, string Resolved)> VariableSettings => _uses.Select(use => (_raw[use.Setting], Resolved[use.Setting]));

    /// <summary>
    /// Creates an instance that masks only literal passwords. Use it if the configuration's variables are already resolved or cannot be resolved.
    /// </summary>
    public static ConnectorSecrets Unresolved(IReadOnlyDictionary<string, string> configs, ConfigDef? definition) => new(configs, NoProviders, definition);

    /// <summary>Logs one warning if variables name providers that the worker does not have. The connector receives such variables literally.</summary>
    public void WarnOfUnknownProviders(ILogger logger, string connector)
    {
        // Requiring a plain name keeps most text that only resembles a variable, such as part of a password, out of the log.
        var providers = _raw
            .Values.SelectMany(ConfigVariables.Find)
            .Where(variable => !_uses.Exists(use => use.Variable == variable))
            .Select(variable => variable[2..variable.IndexOf(':', StringComparison.Ordinal)])
            .Where(name => name.Length is > 0 and <= 64 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.'))
            .Distinct()
            .Order(StringComparer.Ordinal)
            .Take(MaxNamedProviders)
            .ToList();
        if (providers.Count > 0)
            LogUnknownProviders(logger, connector, string.Join(", ", providers));
    }

    /// <summary>
    /// Masks the secrets in a message about one setting. The values of that setting's variables are masked however short they are, because they are
    /// recognizable in such a message.
    /// </summary>
    public string MaskFor(string setting, string message) => MaskOf(_uses.Where(use => use.Setting == setting), isStrict: true).With(Mask).Apply(message);

    /// <summary>
    /// Whether a text contains the resolved value of a config provider variable. Only values that are distinctive enough to make an accidental match unlikely
    /// count.
    /// </summary>
    public bool IsDerivedFromVariable(string text) => RestoreDerived(text, isPassword: false, escapes: false) != text;

    /// <summary>Creates the encoding of this configuration's secrets in source offsets.</summary>
    public OffsetSecrets CreateOffsetSecrets()
    {
        var passwords = Resolved
            .Where(pair => SecretPatterns.IsPassword(pair.Key, _definition))
            .Select(pair => Reference(pair.Key, pair.Key, pair.Value.Trim()));
        var embedded = Resolved.SelectMany(pair =>
            SecretPatterns.NamedCredentials(pair.Value).Select(credential => Reference(pair.Key, $"{pair.Key}#{credential.Name}", credential.Text))
        );
        var parameters =
            from pair in Resolved
            from parameter in SecretPatterns.QueryParameters(pair.Value)
            let isVariable = _uses.Exists(use => use.Setting == pair.Key && use.Value == parameter.Text)
            select new SecretReference(
                $"{pair.Key}#{parameter.Name}",
                parameter.Text,
                IsUnique(parameter.Text),
                isVariable ? ReferenceScope.Storage : ReferenceScope.Decoding
            );
        var variables = _uses.Select(use => new SecretReference(use.Variable[2..^1], use.Value, IsUnique(use.Value), ReferenceScope.Display));
        return new OffsetSecrets([.. embedded.Concat(parameters).Concat(passwords).Concat(variables).DistinctBy(reference => reference.Name)]);

        SecretReference Reference(string setting, string name, string value) =>
            new(name, value, IsUnique(value), _raw[setting].Contains(value, StringComparison.Ordinal) ? ReferenceScope.Decoding : ReferenceScope.Storage);
    }

    /// <summary>Restores the variables in a task configuration, including values that the connector copied to other settings or into longer values.</summary>
    public IReadOnlyDictionary<string, string> Restore(IReadOnlyDictionary<string, string> task) =>
        task.ToDictionary(pair => pair.Key, pair => Restore(pair.Key, pair.Value));

    /// <summary>Restores the variables in a stored task configuration, whose passwords may have been rotated since it was written.</summary>
    public IReadOnlyDictionary<string, string> RestoreStored(IReadOnlyDictionary<string, string> task) =>
        task.ToDictionary(
            pair => pair.Key,
            pair =>
                HasVariable(pair.Value) ? pair.Value
                : HasVariableIn(pair.Key) && SecretPatterns.IsPassword(pair.Key, _definition) ? _raw[pair.Key]
                : Restore(pair.Key, pair.Value)
        );

    /// <summary>A stored task configuration as the REST API shows it. Earlier releases stored resolved values.</summary>
    public IReadOnlyDictionary<string, string> Display(IReadOnlyDictionary<string, string> task) =>
        task.ToDictionary(
            pair => pair.Key,
            pair =>
                HasVariable(pair.Value) || _raw.GetValueOrDefault(pair.Key) == pair.Value || pair.Key == "task.class" ? pair.Value
                : HasVariableIn(pair.Key) ? _raw[pair.Key]
                : Restore(pair.Key, pair.Value) is var restored && restored != pair.Value ? restored
                : _uniqueMask.Apply(pair.Value)
        );

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The configuration of connector {Connector} has variables of config providers that are not in this "
            + "worker's config.providers: {Providers}. These variables are passed to the connector literally."
    )]
    private static partial void LogUnknownProviders(ILogger logger, string connector, string providers);

    private static bool HasVariable(string text) => ConfigVariables.Find(text).Any();

    // A variable replaces itself, so that masking a text twice does not mask words inside the variable.
    private static SecretMask MaskOf(IEnumerable<Use> uses, bool isStrict) =>
        new(uses.SelectMany(use => SecretPatterns.QuotedForms(use.Value, use.Variable, isStrict).Append(new Secret(use.Variable, use.Variable))));

    private bool HasVariableIn(string setting) => _raw.TryGetValue(setting, out var raw) && HasVariable(raw);

    private string Restore(string setting, string value) =>
        Resolved.TryGetValue(setting, out var resolved) && resolved.Trim() == value.Trim() ? (resolved == _raw[setting] ? value : _raw[setting])
        : setting == "task.class" ? value
        : RestoreDerived(value, SecretPatterns.IsPassword(setting, _definition), escapes: HasVariable(value));

    // A variable in the place of a coincidental match would change an unrelated value at the next rotation.
    private string RestoreDerived(string value, bool isPassword, bool escapes)
    {
        if (_uses.Find(use => IsCopy(use, value.Trim(), isPassword)) is { } copied)
            return _raw[copied.Setting];
        var restorer = isPassword ? _passwordRestorer : _restorer;
        return (escapes ? restorer.With(TaskVariables.Escape) : restorer).Apply(value);
    }

    private bool IsCopy(Use use, string value, bool isPassword) =>
        Resolved[use.Setting].Trim() == value
        && (
            use.IsPassword
                ? IsUnique(value) || (isPassword && value.Length >= SecretPatterns.MinLength)
                : value.Length >= Secret.DistinctiveLength && !HasOtherSource(value)
        );

    // Whether a text is recognizable in any position. Weak passwords are not: they are often the name of a schema or a table too.
    private bool IsUnique(string text) =>
        text.Trim() is { Length: >= Secret.DistinctiveLength } trimmed && !SecretPatterns.IsOrdinaryValue(trimmed) && !HasOtherSource(trimmed);

    // Schemas and databases are often named after the user.
    private bool HasOtherSource(string text) =>
        _raw.Any(pair => (SecretPatterns.IsUser(pair.Key) ? Resolved[pair.Key] : pair.Value).Contains(text, StringComparison.Ordinal));

    /// <summary>One occurrence of a variable in a setting.</summary>
    private sealed record Use(string Setting, string Variable, string Value, bool IsPassword)
    {
        public bool IsRestorable =>
            IsPassword ? Value.Trim().Length >= SecretPatterns.MinLength : Value.Trim().Length >= Secret.DistinctiveLength && !SecretPatterns.IsUser(Setting);
    }
}
