namespace Confluent.Kafka.Admin;

/// <summary>A resource that has a configuration.</summary>
public class ConfigResource
{
    /// <summary>A topic, a group or a broker.</summary>
    public ResourceType Type { get; set; }

    /// <summary>The resource name. For a broker, this is the broker id.</summary>
    public string Name { get; set; }

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(ConfigResource a, ConfigResource b) => a is null ? b is null : a.Equals(b);

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(ConfigResource a, ConfigResource b) => !(a == b);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is ConfigResource other && other.Type == Type && other.Name == Name;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Type, Name);

    /// <summary>Returns a string such as <c>[Topic] orders</c>.</summary>
    public override string ToString() => $"[{Type}] {Name}";
}
