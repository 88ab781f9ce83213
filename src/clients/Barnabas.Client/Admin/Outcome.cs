using Barnabas.Protocol;

namespace Barnabas.Client.Admin;

/// <summary>The result for one key of an admin call: a value or an error.</summary>
public readonly struct Outcome<T>
{
    private readonly T? _value;

    /// <summary>Creates a successful outcome.</summary>
    public Outcome(T value) => _value = value;

    /// <summary>Creates a failed outcome.</summary>
    public Outcome(KafkaException error) => Error = error;

    /// <summary>The error, or null on success.</summary>
    public KafkaException? Error { get; }

    /// <summary>Whether there is a value.</summary>
    public bool IsSuccess => Error is null;

    /// <summary>The value.</summary>
    /// <exception cref="KafkaException">The operation failed.</exception>
    public T Value => Error is null ? _value! : throw Error;
}

/// <summary>Extension methods for the results of admin calls.</summary>
public static class Outcomes
{
    /// <summary>Throws the error of the first key that failed. Admin calls do not throw for the failure of a single key.</summary>
    /// <exception cref="KafkaException">A key failed.</exception>
    public static void ThrowIfAnyFailed<TKey, TValue>(this IReadOnlyDictionary<TKey, Outcome<TValue>> outcomes)
    {
        ArgumentNullException.ThrowIfNull(outcomes);
        foreach (var outcome in outcomes.Values)
        {
            if (outcome.Error is { } error)
                throw error;
        }
    }
}

/// <summary>The result type of operations that return no value.</summary>
public readonly struct Done;
