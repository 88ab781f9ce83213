using Aspire.Hosting.ApplicationModel;

namespace Barnabas.Aspire.Hosting;

/// <summary>
/// Passes the registry's URL to every resource that has the broker's connection string. The URL is a separate setting, because Aspire's Confluent client
/// integration expects a plain <c>host:port</c>.
/// </summary>
internal static class SchemaRegistrySetting
{
    private const string ConnectionStringPrefix = "ConnectionStrings__";

    // An overload of WithReference would miss callers that hold the broker as an IResourceWithConnectionString.
    public static void AddToClients(BarnabasResource broker, DistributedApplicationModel model)
    {
        foreach (var client in model.Resources.OfType<IResourceWithEnvironment>())
            if (client.Annotations.OfType<ResourceRelationshipAnnotation>().Any(relationship => relationship.Resource == broker))
                client.Annotations.Add(new EnvironmentCallbackAnnotation(context => AddVariables(broker, context.EnvironmentVariables)));
    }

    private static void AddVariables(BarnabasResource broker, Dictionary<string, object> variables)
    {
        foreach (var (name, value) in variables.ToList())
            if (
                value is ConnectionStringReference reference
                && reference.Resource == broker
                && name.StartsWith(ConnectionStringPrefix, StringComparison.Ordinal)
            )
                variables.TryAdd($"Kafka__{name[ConnectionStringPrefix.Length..]}__SchemaRegistry__Url", broker.SchemaRegistryEndpoint);
    }
}
