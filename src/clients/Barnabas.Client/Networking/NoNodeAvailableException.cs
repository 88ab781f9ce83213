using Barnabas.Protocol;

namespace Barnabas.Client.Networking;

/// <summary>No known node could be reached. The inner exception is the last failure. Retriable.</summary>
public sealed class NoNodeAvailableException(Exception? inner)
    : KafkaException(ErrorCode.NetworkException, "No known node could be reached" + (inner is null ? "." : ": " + inner.Message), inner);
