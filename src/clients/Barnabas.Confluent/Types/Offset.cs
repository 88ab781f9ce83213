using System.Globalization;

namespace Confluent.Kafka;

/// <summary>A message offset in a partition, or a special logical offset.</summary>
public readonly struct Offset : IEquatable<Offset>
{
    /// <summary>The beginning of a partition.</summary>
    public static readonly Offset Beginning = new(-2);

    /// <summary>The end of a partition.</summary>
    public static readonly Offset End = new(-1);

    /// <summary>The group's committed offset.</summary>
    public static readonly Offset Stored = new(-1000);

    /// <summary>An unset offset.</summary>
    public static readonly Offset Unset = new(-1001);

    /// <summary>Creates an offset from its numeric value.</summary>
    public Offset(long offset) => Value = offset;

    /// <summary>The numeric value.</summary>
    public long Value { get; }

    /// <summary>Whether this is one of the special offsets.</summary>
    public bool IsSpecial => NameOf(Value) is not null;

    /// <summary>Creates an offset from its numeric value.</summary>
    public static implicit operator Offset(long v) => new(v);

    /// <summary>Converts an offset to its numeric value.</summary>
    public static implicit operator long(Offset o) => o.Value;

    /// <summary>Tests for value equality.</summary>
    public static bool operator ==(Offset a, Offset b) => a.Value == b.Value;

    /// <summary>Tests for value inequality.</summary>
    public static bool operator !=(Offset a, Offset b) => a.Value != b.Value;

    /// <summary>Compares the numeric values.</summary>
    public static bool operator >(Offset a, Offset b) => a.Value > b.Value;

    /// <summary>Compares the numeric values.</summary>
    public static bool operator <(Offset a, Offset b) => a.Value < b.Value;

    /// <summary>Compares the numeric values.</summary>
    public static bool operator >=(Offset a, Offset b) => a.Value >= b.Value;

    /// <summary>Compares the numeric values.</summary>
    public static bool operator <=(Offset a, Offset b) => a.Value <= b.Value;

    /// <summary>Adds a value to an offset.</summary>
    public static Offset operator +(Offset a, int b) => new(a.Value + b);

    /// <summary>Adds a value to an offset.</summary>
    public static Offset operator +(Offset a, long b) => new(a.Value + b);

    /// <inheritdoc/>
    public override bool Equals(object obj) => obj is Offset other && Equals(other);

    /// <inheritdoc/>
    public bool Equals(Offset other) => other.Value == Value;

    /// <inheritdoc/>
    public override int GetHashCode() => Value.GetHashCode();

    /// <summary>Returns the numeric value. Special offsets are formatted like <c>End [-1]</c>.</summary>
    public override string ToString()
    {
        var number = Value.ToString(CultureInfo.InvariantCulture);
        return NameOf(Value) is { } name ? $"{name} [{number}]" : number;
    }

    private static string NameOf(long value) =>
        value switch
        {
            -2 => nameof(Beginning),
            -1 => nameof(End),
            -1000 => nameof(Stored),
            -1001 => nameof(Unset),
            _ => null,
        };
}
