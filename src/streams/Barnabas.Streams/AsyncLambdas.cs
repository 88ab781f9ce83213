using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Barnabas.Streams;

/// <summary>
/// Rejects asynchronous functions that are passed to synchronous operators. Such an operator would not await the function, so offsets would be committed for
/// unfinished work.
/// </summary>
internal static class AsyncLambdas
{
    private const string Advice = "Use MapAsync, MapValuesAsync, FlatMapAsync, FlatMapValuesAsync, ForEachAsync or ProcessAsync of a KStream.";

    private static readonly Type[] Awaitables =
    [
        typeof(ValueTask),
        typeof(ValueTask<>),
        typeof(ConfiguredTaskAwaitable),
        typeof(ConfiguredTaskAwaitable<>),
        typeof(ConfiguredValueTaskAwaitable),
        typeof(ConfiguredValueTaskAwaitable<>),
        typeof(IAsyncEnumerable<>),
    ];

    /// <summary>Throws if a function's return type is awaitable.</summary>
    /// <exception cref="TopologyException">It is awaitable, or is a collection, tuple or anonymous type with awaitable elements.</exception>
    public static void RejectTask<T>(string place)
    {
        if (Result<T>.Awaitable is null)
            return;
        throw new TopologyException(
            Result<T>.Awaitable == typeof(T) && typeof(T).Namespace == typeof(Task).Namespace
                ? $"{place} is synchronous, and cannot await the Task that its async function returns. {Advice}"
                : $"{place} cannot await the {Result<T>.Awaitable.Name.Split('`')[0]} in the result of its function. Await it in an async lambda. {Advice}"
        );
    }

    /// <summary>Whether a type represents work that may not have completed.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "If GetAwaiter is trimmed, only custom awaitable types go undetected.")]
    public static bool IsAwaitable(Type type)
    {
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : type;
        return typeof(Task).IsAssignableFrom(type)
            || Awaitables.Contains(definition)
            || type.GetMethod(nameof(Task.GetAwaiter), BindingFlags.Instance | BindingFlags.Public, Type.EmptyTypes) is not null;
    }

    /// <summary>Throws if an action is null or async void. That check needs reflection, so under Native AOT each call is checked instead.</summary>
    /// <returns>The action to call.</returns>
    /// <exception cref="TopologyException">It is an async void method or lambda.</exception>
    public static Action<T> RejectAsyncVoid<T>(Action<T> action, string place, [CallerArgumentExpression(nameof(action))] string? parameter = null) =>
        TryCheck(action, place, parameter) ? action : CheckEachCall(action, place);

    /// <inheritdoc cref="RejectAsyncVoid{T}"/>
    public static Action<TKey, TValue> RejectAsyncVoid<TKey, TValue>(
        Action<TKey, TValue> action,
        string place,
        [CallerArgumentExpression(nameof(action))] string? parameter = null
    )
    {
        if (TryCheck(action, place, parameter))
            return action;
        var check = CheckEachCall(((TKey Key, TValue Value) record) => action(record.Key, record.Value), place);
        return (key, value) => check((key, value));
    }

    /// <summary>Wraps an action so that it throws if it leaves an async void function running. <c>OnFailedRecord</c> cannot skip that failure.</summary>
    public static Action<T> CheckEachCall<T>(Action<T> action, string place) =>
        argument =>
        {
            if (!AsyncVoidDetector.RunsToCompletion(action, argument))
                throw AsyncVoid(place);
        };

    private static bool TryCheck(Delegate action, string place, string? parameter)
    {
        ArgumentNullException.ThrowIfNull(action, parameter);
        if (RuntimeFeature.IsDynamicCodeSupported && action.Method.IsDefined(typeof(AsyncStateMachineAttribute), inherit: false))
            throw AsyncVoid(place);
        return RuntimeFeature.IsDynamicCodeSupported;
    }

    private static TopologyException AsyncVoid(string place) =>
        new($"{place} is synchronous, and cannot await an async void function. {Advice}") { IsFatal = true };

    private static Type? FindAwaitable(Type type) =>
        IsAwaitable(type) ? type
        : type.IsArray ? FindAwaitable(type.GetElementType()!)
        : type.IsAssignableTo(typeof(Delegate)) ? null
        : type.GenericTypeArguments.Select(FindAwaitable).FirstOrDefault(found => found is not null);

    // UseStoreAsync checks its result type with each call.
    private static class Result<T>
    {
        public static readonly Type? Awaitable = FindAwaitable(typeof(T));
    }
}
