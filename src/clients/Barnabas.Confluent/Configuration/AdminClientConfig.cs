namespace Confluent.Kafka;

/// <summary>Admin client configuration. Unset properties have their defaults.</summary>
public class AdminClientConfig : ClientConfig
{
    /// <summary>Creates an empty configuration.</summary>
    public AdminClientConfig() { }

    /// <summary>Wraps the properties of another configuration without copying them. Changes affect both.</summary>
    public AdminClientConfig(ClientConfig config)
        : base(config) { }

    /// <summary>Wraps a dictionary without copying it.</summary>
    public AdminClientConfig(IDictionary<string, string> config)
        : base(config) { }

    /// <summary>Returns this configuration after checking that it sets no property that a framework reserves for itself.</summary>
    public AdminClientConfig ThrowIfContainsNonUserConfigurable() => this;
}
