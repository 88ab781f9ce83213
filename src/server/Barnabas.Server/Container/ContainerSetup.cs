using Barnabas.Server.Jvm;

namespace Barnabas.Server.Container;

/// <summary>The configuration that the translators build from a container. Each translator consumes its own variables. Not thread-safe.</summary>
internal sealed class ContainerSetup(ContainerHost host, JvmOptions jvm)
{
    public ContainerHost Host { get; } = host;

    public JvmOptions Jvm { get; set; } = jvm;

    /// <summary>The variables that no translator has consumed yet.</summary>
    public Dictionary<string, string> Variables { get; } = host.Settings.ToDictionary();

    /// <summary>The properties that the user set, directly or through a convention of another image.</summary>
    public Dictionary<string, string> Properties { get; } = new(StringComparer.Ordinal);

    /// <summary>Log messages about settings that have no effect or a different one. They never contain a secret.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>All warnings as one message, or null if there are none.</summary>
    public string? Warning => Warnings.Count == 0 ? null : string.Join(". ", Warnings);

    /// <summary>Whether wurstmeister/kafka would query Docker for the port to advertise.</summary>
    public bool ExpectsPortLookup { get; set; }

    /// <summary>The topics to create after startup.</summary>
    public List<InitialTopic> Topics { get; } = [];

    /// <summary>The SCRAM users of a new cluster.</summary>
    public HashSet<ScramUser> ScramUsers { get; } = [];

    /// <summary>The SCRAM users that a new broker must create on a remote controller, because it does not format the cluster itself.</summary>
    public List<ScramUser> ScramUsersToCreate { get; } = [];

    /// <summary>The properties that Bitnami's image adds to <c>producer.properties</c> and <c>consumer.properties</c>.</summary>
    public Dictionary<string, string> ClientProperties { get; } = new(StringComparer.Ordinal);

    /// <summary>Consumes a variable. Returns null if it is unset or empty.</summary>
    public string? Take(string name) => Variables.Remove(name, out var value) && value.Length > 0 ? value : null;

    /// <summary>Consumes a variable and its <c>NAME_FILE</c> form, which takes precedence.</summary>
    public string? TakeSecret(string name)
    {
        var value = Take(name);
        if (Take(name + "_FILE") is not { } path)
            return value;
        return Host.ReadSecret(name + "_FILE", path) is { Length: > 0 } secret ? secret : throw new HostException($"The file that {name}_FILE names is empty");
    }

    /// <summary>Consumes the variables whose names match, in the order of their names.</summary>
    public List<KeyValuePair<string, string>> TakeAll(Func<string, bool> matches)
    {
        var taken = Variables.Where(pair => matches(pair.Key)).OrderBy(pair => pair.Key, StringComparer.Ordinal).ToList();
        foreach (var (name, _) in taken)
            Variables.Remove(name);
        return taken;
    }

    /// <summary>Adds a warning if there are any names.</summary>
    public void WarnIgnored(IEnumerable<string> names, string reason)
    {
        if (string.Join(", ", names.Order(StringComparer.Ordinal)) is { Length: > 0 } list)
            Warnings.Add($"Ignored {list}: {reason}");
    }
}

/// <summary>An entry of <c>KAFKA_CREATE_TOPICS</c> or <c>BARNABAS_CREATE_TOPICS</c>. A count of -1 selects the cluster default.</summary>
internal sealed record InitialTopic(string Name, int Partitions, short Replicas, string? CleanupPolicy);
