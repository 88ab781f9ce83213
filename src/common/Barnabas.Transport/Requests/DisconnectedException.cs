using Barnabas.Protocol;

namespace Barnabas.Transport.Requests;

/// <summary>
/// The connection closed before the response arrived, so the peer may or may not have processed the request. Retriable, like Kafka's DisconnectException.
/// </summary>
public sealed class DisconnectedException(string message, Exception? inner = null) : KafkaException(ErrorCode.NetworkException, message, inner);
