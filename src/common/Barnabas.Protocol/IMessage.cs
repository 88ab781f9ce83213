using System.Text.Json;

namespace Barnabas.Protocol;

/// <summary>A structure of Kafka's protocol that reads and writes itself at any of its versions.</summary>
public interface IMessage
{
    /// <summary>The lowest version of the schema.</summary>
    short LowestVersion { get; }

    /// <summary>The highest version of the schema.</summary>
    short HighestVersion { get; }

    /// <summary>Tagged fields that the schema does not know (KIP-482), kept so that they survive a rewrite; null when there are none.</summary>
    List<RawTaggedField>? UnknownTaggedFields { get; set; }

    /// <summary>Deserializes the message, replacing every field. Bytes and records are slices of the reader's memory.</summary>
    /// <exception cref="MalformedMessageException">The message is malformed.</exception>
    /// <exception cref="UnsupportedVersionException">The schema has no such version.</exception>
    void Read(ref MessageReader reader, short version);

    /// <summary>Appends the message to the writer.</summary>
    /// <exception cref="UnsupportedVersionException">The schema has no such version, or it cannot carry a field that is set.</exception>
    void Write(MessageWriter writer, short version);

    /// <summary>Writes Kafka's JSON form, as <c>kafka-dump-log</c> and the request log show it.</summary>
    /// <exception cref="UnsupportedVersionException">The schema has no such version, or it cannot carry a field that is set.</exception>
    void WriteJson(Utf8JsonWriter json, short version);
}

/// <summary>A Kafka protocol request.</summary>
public interface IRequest : IMessage
{
    /// <summary>The request's API key.</summary>
    ApiKey ApiKey { get; }
}

/// <summary>A request whose response is a <typeparamref name="TResponse"/>.</summary>
/// <typeparam name="TResponse">The response type.</typeparam>
public interface IRequest<TResponse> : IRequest
    where TResponse : IResponse, new() { }

/// <summary>A Kafka protocol response.</summary>
public interface IResponse : IMessage
{
    /// <summary>The response's API key.</summary>
    ApiKey ApiKey { get; }
}

/// <summary>A response that reports a throttle time.</summary>
public interface IThrottledResponse : IResponse
{
    /// <summary>The milliseconds for which the broker mutes the connection (KIP-219). Old versions omit it.</summary>
    int ThrottleTimeMs { get; set; }
}

/// <summary>A record of <c>__cluster_metadata</c> (or of the remote log metadata topic, which is framed alike).</summary>
public interface IMetadataRecord : IMessage
{
    /// <summary>The record's type id in the log.</summary>
    short RecordType { get; }
}

/// <summary>The key of a coordinator's record; in the log the type number precedes it.</summary>
public interface ICoordinatorKey : IMessage
{
    /// <summary>The record's type id in the log.</summary>
    short RecordType { get; }
}

/// <summary>The value of a coordinator's record; in the log the version precedes it.</summary>
public interface ICoordinatorValue : IMessage
{
    /// <summary>The record's type id in the log.</summary>
    short RecordType { get; }
}
