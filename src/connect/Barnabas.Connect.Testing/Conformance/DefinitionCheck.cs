using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Testing.Conformance;

/// <summary>Checks the members that the worker calls on an unstarted connector.</summary>
internal static class DefinitionCheck
{
    private static readonly string[] SecretSuffixes = ["password", "secret", "secret.key", "secret.access.key"];

    /// <exception cref="ConnectorTestException">The definition has faults. The message lists all of them.</exception>
    public static void Run(Func<Connector> create, IReadOnlyDictionary<string, string> config)
    {
        var connector = create();
        List<string> faults = [.. connector.Config.Keys.SelectMany(key => KeyFaults(key, connector.Config))];
        if (ReferenceEquals(connector, create()))
            faults.Add("The factory must return a new connector on every call.");
        if (string.IsNullOrWhiteSpace(connector.Version))
            faults.Add("Version is empty.");
        Try("NewTask on an unstarted connector", () =>
        {
            var task = connector.NewTask();
            if (connector is SourceConnector ? task is not SourceTask : task is not SinkTask)
                faults.Add("NewTask returns the wrong kind of task.");
            else if (ReferenceEquals(task, connector.NewTask()))
                faults.Add("NewTask must return a new task on every call.");
        });
        Try("Validating the given configuration", () => faults.AddRange(Validate(connector, config)));

        // A user interface validates a configuration while it is still incomplete.
        Try("Validating an empty configuration", () => Validate(connector, new Dictionary<string, string>()));
        if (faults.Count > 0)
            throw new ConnectorTestException($"The definition of {connector.GetType().Name} is invalid:\n  {string.Join("\n  ", faults)}");

        void Try(string step, Action action)
        {
            try
            {
                action();
            }
            catch (Exception error)
            {
                faults.Add($"{step} threw {error}");
            }
        }
    }

    private static List<string> Validate(Connector connector, IReadOnlyDictionary<string, string> config) =>
        [.. connector.Config.Validate(config).SelectMany(value => value.Errors), .. connector.ValidateTogether(config).Values];

    private static IEnumerable<string> KeyFaults(ConnectKey key, ConfigDef definition)
    {
        if (string.IsNullOrWhiteSpace(key.Documentation))
            yield return $"{key.Name} has no documentation.";
        if (key.Type == ConfigType.String && SecretSuffixes.Any(suffix => key.Name.EndsWith(suffix, StringComparison.OrdinalIgnoreCase)))
            yield return $"{key.Name} must have the type Password, so that the worker masks its value.";
        foreach (var dependent in key.Dependents.Where(dependent => definition.Find(dependent) is null))
            yield return $"{key.Name} has the undefined dependent {dependent}.";
        if (!key.IsRequired && DefaultError(key) is { } error)
            yield return $"The default of {key.Name} is invalid: {error}";
    }

    private static string? DefaultError(ConnectKey key)
    {
        try
        {
            key.Parse(key.Default);
            return null;
        }
        catch (ConfigException error)
        {
            return error.Message;
        }
    }
}
