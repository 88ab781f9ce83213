using Barnabas.Client.Admin;

namespace Aspire.Hosting.ApplicationModel;

/// <summary>A Barnabas node with its web console and schema registry, in one local process.</summary>
public sealed class BarnabasResource : ExecutableResource, IResourceWithConnectionString
{
    /// <summary>The command until the executable has been located. Any other command was set by the application.</summary>
    internal const string DefaultCommand = "barnabas";

    internal BarnabasResource(string name, string workingDirectory)
        : base(name, DefaultCommand, workingDirectory)
    {
        PrimaryEndpoint = new(this, "tcp");
        ConsoleEndpoint = new(this, "console");
        SchemaRegistryEndpoint = new(this, "schema-registry");
    }

    /// <summary>The listener for Kafka clients. Like the other endpoints, it exists only in run mode.</summary>
    public EndpointReference PrimaryEndpoint { get; }

    /// <summary>The web console.</summary>
    public EndpointReference ConsoleEndpoint { get; }

    /// <summary>The REST API of the schema registry.</summary>
    public EndpointReference SchemaRegistryEndpoint { get; }

    /// <summary>The bootstrap address, as <c>host:port</c>. In publish mode, the value of the connection string parameter.</summary>
    public ReferenceExpression ConnectionStringExpression =>
        Parameter?.ConnectionStringExpression ?? ReferenceExpression.Create($"{PrimaryEndpoint.Property(EndpointProperty.HostAndPort)}");

    /// <summary>The resource that replaces this one in publish mode. Null in run mode.</summary>
    internal IResourceWithConnectionString? Parameter { get; set; }

    /// <summary>Null if the data is temporary.</summary>
    internal string? DataDirectory { get; set; }

    internal List<NewTopic> Topics { get; } = [];
}
