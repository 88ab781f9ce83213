using Barnabas.Server.Jvm;

namespace Barnabas.Server.Container;

/// <summary>Translates the variables of confluentinc/cp-kafka-connect and debezium/connect to the properties of a distributed worker.</summary>
internal static class ConnectVariables
{
    private const string Prefix = "CONNECT_";

    public static ContainerSetup Read(ContainerHost host, JvmOptions jvm)
    {
        var setup = new ContainerSetup(host, jvm);
        var properties = setup.Properties;
        var (restHost, restPort) = (setup.Take("CONNECT_REST_HOST_NAME") ?? "", setup.Take("CONNECT_REST_PORT") ?? "8083");
        foreach (var (name, value) in setup.TakeAll(name => name.StartsWith(Prefix, StringComparison.Ordinal)))
        {
            if (name is not ("CONNECT_LOG4J_ROOT_LOGLEVEL" or "CONNECT_LOG4J_LOGGERS"))
                properties[ContainerKeys.KeyOf(name[Prefix.Length..])] = ContainerKeys.Unescape(name, value);
        }
        if (DebeziumVariables.AreUsed(host))
        {
            (restHost, restPort) = (
                setup.Take("REST_HOST_NAME") ?? setup.Variables.GetValueOrDefault("HOST_NAME", restHost),
                setup.Take("REST_PORT") ?? restPort
            );
            DebeziumVariables.Apply(setup);
        }
        properties.TryAdd("listeners", $"http://{restHost}:{restPort}");
        if (properties.TryGetValue("plugin.path", out var path))
            properties["plugin.path"] = string.Join(',', ListenerText.Split(path));
        ConfluentSettings.Apply(setup);
        JmxVariables.Apply(setup);
        return setup;
    }
}
