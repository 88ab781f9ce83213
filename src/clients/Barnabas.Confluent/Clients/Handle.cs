#nullable enable
namespace Confluent.Kafka;

/// <summary>An opaque reference to a client, used to build dependent clients.</summary>
public class Handle
{
    /// <summary>Creates an invalid handle.</summary>
    public Handle() { }

    internal Handle(ClientSettings settings, ClientEvents events, SharedProducer? producer = null)
    {
        Settings = settings;
        Events = events;
        Producer = producer;
    }

    /// <summary>Whether the handle does not refer to a client.</summary>
    public bool IsInvalid => Settings is null;

    internal ClientSettings? Settings { get; }

    internal ClientEvents? Events { get; }

    /// <summary>The producer that dependent producers share, or null for other client types.</summary>
    internal SharedProducer? Producer { get; }
}
