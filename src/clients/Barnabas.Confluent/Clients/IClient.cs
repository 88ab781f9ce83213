namespace Confluent.Kafka;

/// <summary>The members common to all clients. Thread-safe.</summary>
public interface IClient : IDisposable
{
    /// <summary>The handle for building dependent clients that share this client's connections or configuration.</summary>
    Handle Handle { get; }

    /// <summary>The client's name in log messages.</summary>
    string Name { get; }

    /// <summary>Adds a comma-separated list of addresses to the bootstrap servers.</summary>
    /// <returns>The number of addresses in the list.</returns>
    int AddBrokers(string brokers);

    /// <summary>Sets the PLAIN or SCRAM credentials for new connections. Existing connections are unaffected.</summary>
    void SetSaslCredentials(string username, string password);
}
