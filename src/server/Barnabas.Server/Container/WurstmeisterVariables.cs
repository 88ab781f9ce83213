using System.Globalization;

namespace Barnabas.Server.Container;

/// <summary>Translates <c>KAFKA_CREATE_TOPICS</c> of wurstmeister/kafka, and the <c>*_COMMAND</c> variables that it shares with bitnami/kafka.</summary>
internal static class WurstmeisterVariables
{
    private const string TopicsVariable = "KAFKA_CREATE_TOPICS";
    private const string OwnTopicsVariable = "BARNABAS_CREATE_TOPICS";

    private static readonly (string Command, string Target)[] Commands =
    [
        ("KAFKA_BROKER_ID_COMMAND", "KAFKA_BROKER_ID"),
        ("BROKER_ID_COMMAND", "KAFKA_BROKER_ID"),
        ("KAFKA_NODE_ID_COMMAND", "KAFKA_NODE_ID"),
        ("KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND", "KAFKA_CONTROLLER_QUORUM_VOTERS"),
        ("RACK_COMMAND", "KAFKA_BROKER_RACK"),
    ];

    public static void Apply(ContainerSetup setup)
    {
        var variables = setup.Variables;
        foreach (var (name, target) in Commands)
        {
            if (setup.Take(name) is { } command && !IsSet(target))
                variables[target] = setup.Host.RunCommand(name, command);
        }
        if (IsSet("HOSTNAME_COMMAND") && !IsSet("KAFKA_ADVERTISED_LISTENERS") && !IsSet("KAFKA_ADVERTISED_HOST_NAME"))
            variables["KAFKA_ADVERTISED_HOST_NAME"] = "_{HOSTNAME_COMMAND}";
        Substitute(setup, "HOSTNAME_COMMAND");
        Substitute(setup, "PORT_COMMAND");

        setup.ExpectsPortLookup =
            setup.Host.Mounts.Any(mount => mount.EndsWith("/docker.sock", StringComparison.Ordinal))
            && !((string[])["KAFKA_ADVERTISED_PORT", "KAFKA_ADVERTISED_LISTENERS", "KAFKA_LISTENERS"]).Any(IsSet);
        if (setup.ExpectsPortLookup)
            setup.Warnings.Add("Docker is not queried for the published port. If it differs from the container's port, set KAFKA_ADVERTISED_PORT");

        ReadTopics(setup);

        bool IsSet(string name) => variables.GetValueOrDefault(name) is { Length: > 0 };
    }

    // Files for other images often contain KAFKA_CREATE_TOPICS, which has no effect there. Their setup jobs and Connect workers then create the same topics
    // with other settings, and fail if the topics exist.
    private static void ReadTopics(ContainerSetup setup)
    {
        var separator = (setup.Take("KAFKA_CREATE_TOPICS_SEPARATOR") ?? ",").Replace(@"\n", "\n", StringComparison.Ordinal);
        var (name, value) = (OwnTopicsVariable, setup.Take(OwnTopicsVariable));
        if (setup.Take(TopicsVariable) is { } legacy)
        {
            if (value is not null)
                setup.WarnIgnored([TopicsVariable], $"{OwnTopicsVariable} takes precedence");
            else if (IsForAnotherImage(setup.Host))
                setup.WarnIgnored([TopicsVariable], $"only wurstmeister/kafka reads it. To create these topics, rename it to {OwnTopicsVariable}");
            else
                (name, value) = (TopicsVariable, legacy);
        }
        var topics = (value ?? "").Trim().Trim('"', '\'');
        var entries = topics.Split(separator.ToCharArray(), StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        setup.Topics.AddRange(entries.Select(entry => ParseTopic(name, entry)));
    }

    // Whether the service has another image's settings, with which wurstmeister/kafka does not start.
    private static bool IsForAnotherImage(ContainerHost host)
    {
        return Has("KAFKA_ZOOKEEPER_CONNECT")
            ? Has("KAFKA_ADVERTISED_LISTENERS") && !Has("KAFKA_LISTENERS") && !Has("KAFKA_ADVERTISED_HOST_NAME")
            : Has("KAFKA_PROCESS_ROLES") || Has("KAFKA_CFG_PROCESS_ROLES") || Has("KAFKA_CFG_ZOOKEEPER_CONNECT");

        bool Has(string name) => host.Settings.Any(pair => pair.Key == name && pair.Value.Length > 0);
    }

    private static void Substitute(ContainerSetup setup, string name)
    {
        var placeholder = $"_{{{name}}}";
        var users = setup.Variables.Where(pair => pair.Value.Contains(placeholder, StringComparison.Ordinal)).ToList();
        if (users.Count == 0)
            return;
        var output = setup.Host.RunCommand(name, setup.Take(name) ?? throw new HostException($"{users[0].Key} contains {placeholder}, but {name} is not set"));
        foreach (var (user, value) in users)
            setup.Variables[user] = value.Replace(placeholder, output, StringComparison.Ordinal);
    }

    private static InitialTopic ParseTopic(string variable, string text)
    {
        var parts = text.Split(':', 4, StringSplitOptions.TrimEntries);
        return new(parts[0], Count(1), Count(2), parts is [_, _, _, { Length: > 0 } policy] ? policy : null);

        short Count(int index) =>
            index >= parts.Length ? (short)-1
            : short.TryParse(parts[index], NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count > 0 ? count
            : throw new HostException($"{variable}: {text} is not name:partitions:replicas[:cleanup.policy]");
    }
}
