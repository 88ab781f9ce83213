namespace Barnabas.Streams.Processing;

/// <summary>An optional value that works for both reference and value types.</summary>
internal readonly record struct Maybe<T>
{
    public Maybe(T value, bool hasValue) => (Value, HasValue) = (hasValue ? value : default!, hasValue);

    /// <summary>The value, or <c>default</c> if there is none.</summary>
    public T Value { get; }

    public bool HasValue { get; }
}

internal static class Maybe
{
    /// <summary>Wraps a value returned by user code. Null means no value.</summary>
    public static Maybe<T> Of<T>(T value) => new(value, value is not null);
}

/// <summary>A change to a table row. The old value is included only if a downstream node has requested it.</summary>
internal readonly record struct Change<TValue>(Maybe<TValue> New, Maybe<TValue> Old)
{
    /// <summary>Whether the update is out of order, because a versioned table already has a newer value (KIP-914).</summary>
    public bool IsLate { get; init; }
}
