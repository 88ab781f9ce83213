using System.Globalization;

namespace Confluent.Kafka;

/// <summary>A partition index.</summary>
public readonly struct Partition : IEquatable<Partition>
{
    /// <summary>Lets the partitioner choose the partition.</summary>
    public static readonly Partition Any = new(-1);

    /// <summary>Creates a partition from its zero-based index.</summary>
    public Partition(int partition) => Value = partition;

    /// <summary>The numeric value.</summary>
    public int Value { get; }

    /// <summary>Whether it is <see cref="Any"/>.</summary>
    public bool IsSpecial => Value == Any.Value;

    /// <summary>Converts an index to a partition.</summary>
    public static implicit operator Partition(int v) => new(v);

    /// <summary>Converts a partition to its index.</summary>
    public static implicit operator int(Partition o) => o.Value;

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(Partition a, Partition b) => a.Value == b.Value;

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(Partition a, Partition b) => a.Value != b.Value;

    /// <summary>Compares the numeric values.</summary>
    public static bool operator >(Partition a, Partition b) => a.Value > b.Value;

    /// <summary>Compares the numeric values.</summary>
    public static bool operator <(Partition a, Partition b) => a.Value < b.Value;

    /// <summary>Compares the numeric values.</summary>
    public static bool operator >=(Partition a, Partition b) => a.Value >= b.Value;

    /// <summary>Compares the numeric values.</summary>
    public static bool operator <=(Partition a, Partition b) => a.Value <= b.Value;

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is Partition other && Equals(other);

    /// <inheritdoc/>
    public bool Equals(Partition other) => other.Value == Value;

    /// <inheritdoc/>
    public override int GetHashCode() => Value.GetHashCode();

    /// <summary>The number in brackets, or <c>[Any]</c>.</summary>
    public override string ToString() => IsSpecial ? "[Any]" : $"[{Value.ToString(CultureInfo.InvariantCulture)}]";
}
