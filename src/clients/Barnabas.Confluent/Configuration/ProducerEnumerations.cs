namespace Confluent.Kafka;

/// <summary><c>acks</c>: the number of replicas that must acknowledge a batch.</summary>
public enum Acks
{
    /// <summary>The producer does not wait for a response.</summary>
    None = 0,

    /// <summary>Only the leader.</summary>
    Leader = 1,

    /// <summary>All in-sync replicas.</summary>
    All = -1,
}

/// <summary><c>compression.type</c>: codec of batches.</summary>
public enum CompressionType
{
    /// <summary>Not compressed.</summary>
    None = 0,

    /// <summary>gzip.</summary>
    Gzip = 1,

    /// <summary>Snappy.</summary>
    Snappy = 2,

    /// <summary>LZ4.</summary>
    Lz4 = 3,

    /// <summary>Zstandard.</summary>
    Zstd = 4,
}

/// <summary><c>partitioner</c>: how the partition of a message is chosen.</summary>
public enum Partitioner
{
    /// <summary>Chooses a random partition.</summary>
    Random = 0,

    /// <summary>Hashes the key with CRC-32. All keyless messages go to the same partition.</summary>
    Consistent = 1,

    /// <summary>Hashes the key with CRC-32. Keyless messages are partitioned randomly.</summary>
    ConsistentRandom = 2,

    /// <summary>Hashes the key with murmur2, like the Java client. All keyless messages go to the same partition.</summary>
    Murmur2 = 3,

    /// <summary>Hashes the key with murmur2, like the Java client. Keyless messages are partitioned randomly.</summary>
    Murmur2Random = 4,
}
