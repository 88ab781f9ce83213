using Barnabas.Protocol;

namespace Barnabas.Client;

/// <summary>An operation timed out. The inner exception is the last retriable error, if any. Corresponds to Kafka's TimeoutException.</summary>
public sealed class KafkaTimeoutException(string message, Exception? inner = null) : KafkaException(ErrorCode.RequestTimedOut, message, inner);
