namespace Confluent.Kafka;

/// <summary>The timestamp and headers of a message.</summary>
public class MessageMetadata
{
    /// <summary>The create time or log append time. When producing, the default value means the current time.</summary>
    public Timestamp Timestamp { get; set; }

    /// <summary>The headers, or null.</summary>
    public Headers Headers { get; set; }
}

/// <summary>A message.</summary>
/// <typeparam name="TKey">The key type.</typeparam>
/// <typeparam name="TValue">The value type.</typeparam>
public class Message<TKey, TValue> : MessageMetadata
{
    /// <summary>The key.</summary>
    public TKey Key { get; set; }

    /// <summary>The value.</summary>
    public TValue Value { get; set; }
}

/// <summary>The type of keys or values that are always null.</summary>
public sealed class Null
{
    private Null() { }
}

/// <summary>The type of keys or values to ignore. They are deserialized as null.</summary>
public sealed class Ignore
{
    private Ignore() { }
}
