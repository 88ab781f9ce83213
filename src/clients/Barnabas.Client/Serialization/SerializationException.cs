using Barnabas.Protocol;

namespace Barnabas.Client.Serialization;

/// <summary>Serialization or deserialization failed. Not retriable.</summary>
public sealed class SerializationException(string message, Exception? inner = null) : KafkaException(ErrorCode.UnknownServerError, message, inner);
