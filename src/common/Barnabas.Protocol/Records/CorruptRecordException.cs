namespace Barnabas.Protocol.Records;

/// <summary>A record batch has an invalid size, an unknown magic value or a checksum mismatch.</summary>
public sealed class CorruptRecordException(string message) : KafkaException(ErrorCode.CorruptMessage, message);
