using Barnabas.Streams.State;

namespace Barnabas.Streams.Nodes;

/// <summary>The grouping strategy of an aggregation: by key only, or by key and window.</summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
/// <typeparam name="TRow">The key type of the result: a plain or windowed key.</typeparam>
internal abstract class Windowing<TKey, TRow>
{
    /// <summary>The grace period after the end of a window, or null if there are no windows.</summary>
    public virtual TimeSpan? Grace => null;

    public abstract StoreDefinition<TRow, TAggregate> Store<TAggregate>(
        string name,
        Serde<TKey> keys,
        Serde<TAggregate> values,
        Materialized<TKey, TAggregate>? materialized,
        bool isAtClose
    );

    /// <summary>Returns the serde for result keys in topics.</summary>
    public abstract Serde<TRow> Written(Serde<TKey> keys);

    /// <summary>Creates the aggregation node.</summary>
    /// <param name="name">The node name.</param>
    /// <param name="rows">The result table.</param>
    /// <param name="combination">The aggregation functions.</param>
    /// <param name="isAtClose">Whether each window is emitted only once, when it closes.</param>
    public abstract Node Create<TValue, TAggregate>(
        string name,
        StoredRows<TRow, TAggregate> rows,
        Aggregator<TKey, TValue, TAggregate> combination,
        bool isAtClose
    );

    protected StoreDefinition<Windowed<TKey>, TAggregate> WindowStore<TAggregate>(
        string name,
        Serde<TKey> keys,
        Serde<TAggregate> values,
        Materialized<TKey, TAggregate>? materialized,
        WindowFormat format,
        long size,
        TimeSpan least,
        bool isAtClose
    )
    {
        if (materialized?.HistoryRetention is not null)
            throw new TopologyException($"Window store {name} cannot be versioned. Set Retention instead of HistoryRetention.");
        var retention = materialized?.Retention ?? least;
        if (retention < least)
            throw new TopologyException($"The retention of window store {name} must be at least {least}, but is {retention}.");
        var store = new StoreDefinition<Windowed<TKey>, TAggregate>(name, WindowBytes.Serde(keys, format, size), values)
        {
            // Java caches fixed-size windows even when they are emitted on close.
            IsCached = !isAtClose || this is TimeWindowing<TKey>,
            Retention = WindowBytes.Retention(format, retention) with
            {
                IsInclusive = isAtClose && format == WindowFormat.StoredTime,
                ShowsOldByTime = isAtClose && format == WindowFormat.Session,
            },
            TimeOf = format == WindowFormat.Session ? key => key.Window.End : null,
            View = format == WindowFormat.Session ? rows => new SessionStore<TKey, TAggregate>(rows) : rows => new WindowStore<TKey, TAggregate>(rows, size),
        };
        materialized?.ApplyTo(store);
        return store;
    }
}

/// <summary>Groups by key only.</summary>
internal sealed class NoWindowing<TKey> : Windowing<TKey, TKey>
{
    public override StoreDefinition<TKey, TAggregate> Store<TAggregate>(
        string name,
        Serde<TKey> keys,
        Serde<TAggregate> values,
        Materialized<TKey, TAggregate>? materialized,
        bool isAtClose
    )
    {
        var store = new StoreDefinition<TKey, TAggregate>(name, keys, values) { HistoryRetention = materialized?.HistoryRetention };
        materialized?.ApplyTo(store);
        return store;
    }

    public override Serde<TKey> Written(Serde<TKey> keys) => keys;

    public override Node Create<TValue, TAggregate>(
        string name,
        StoredRows<TKey, TAggregate> rows,
        Aggregator<TKey, TValue, TAggregate> combination,
        bool isAtClose
    ) => new AggregateNode<TKey, TValue, TAggregate>(name, rows, combination);
}

/// <summary>Groups by key and tumbling or hopping window.</summary>
internal sealed class TimeWindowing<TKey>(TimeWindows windows) : Windowing<TKey, Windowed<TKey>>
{
    public override TimeSpan? Grace => windows.Grace;

    public override StoreDefinition<Windowed<TKey>, TAggregate> Store<TAggregate>(
        string name,
        Serde<TKey> keys,
        Serde<TAggregate> values,
        Materialized<TKey, TAggregate>? materialized,
        bool isAtClose
    ) =>
        WindowStore(name, keys, values, materialized, WindowFormat.StoredTime, windows.SizeMilliseconds, Durations.Sum(windows.Size, windows.Grace), isAtClose);

    public override Serde<Windowed<TKey>> Written(Serde<TKey> keys) => WindowBytes.Serde(keys, WindowFormat.Time, windows.SizeMilliseconds);

    public override Node Create<TValue, TAggregate>(
        string name,
        StoredRows<Windowed<TKey>, TAggregate> rows,
        Aggregator<TKey, TValue, TAggregate> combination,
        bool isAtClose
    ) =>
        new TimeWindowNode<TKey, TValue, TAggregate>(
            name,
            rows,
            new(windows.SizeMilliseconds, windows.AdvanceMilliseconds, windows.GraceMilliseconds, windows.For),
            combination,
            isAtClose
        );
}

/// <summary>Groups by key into one unlimited window.</summary>
internal sealed class UnlimitedWindowing<TKey>(UnlimitedWindows windows) : Windowing<TKey, Windowed<TKey>>
{
    public override TimeSpan? Grace => TimeSpan.Zero;

    public override StoreDefinition<Windowed<TKey>, TAggregate> Store<TAggregate>(
        string name,
        Serde<TKey> keys,
        Serde<TAggregate> values,
        Materialized<TKey, TAggregate>? materialized,
        bool isAtClose
    ) => WindowStore(name, keys, values, materialized, WindowFormat.StoredTime, long.MaxValue, TimeSpan.MaxValue, isAtClose);

    public override Serde<Windowed<TKey>> Written(Serde<TKey> keys) => WindowBytes.Serde(keys, WindowFormat.Time, long.MaxValue);

    public override Node Create<TValue, TAggregate>(
        string name,
        StoredRows<Windowed<TKey>, TAggregate> rows,
        Aggregator<TKey, TValue, TAggregate> combination,
        bool isAtClose
    ) => new TimeWindowNode<TKey, TValue, TAggregate>(name, rows, new(long.MaxValue, long.MaxValue, 0, windows.For), combination, isAtClose);
}

/// <summary>Groups by key and sliding window.</summary>
internal sealed class SlidingWindowing<TKey>(SlidingWindows windows) : Windowing<TKey, Windowed<TKey>>
{
    public override TimeSpan? Grace => windows.Grace;

    public override StoreDefinition<Windowed<TKey>, TAggregate> Store<TAggregate>(
        string name,
        Serde<TKey> keys,
        Serde<TAggregate> values,
        Materialized<TKey, TAggregate>? materialized,
        bool isAtClose
    ) =>
        WindowStore(
            name,
            keys,
            values,
            materialized,
            WindowFormat.StoredTime,
            windows.DifferenceMilliseconds,
            Durations.Sum(windows.TimeDifference, windows.TimeDifference, windows.Grace),
            isAtClose
        );

    public override Serde<Windowed<TKey>> Written(Serde<TKey> keys) => WindowBytes.Serde(keys, WindowFormat.Time, windows.DifferenceMilliseconds);

    public override Node Create<TValue, TAggregate>(
        string name,
        StoredRows<Windowed<TKey>, TAggregate> rows,
        Aggregator<TKey, TValue, TAggregate> combination,
        bool isAtClose
    ) => new SlidingWindowNode<TKey, TValue, TAggregate>(name, rows, windows, combination, isAtClose);
}

/// <summary>Groups by key and session window.</summary>
internal sealed class SessionWindowing<TKey>(SessionWindows windows) : Windowing<TKey, Windowed<TKey>>
{
    public override TimeSpan? Grace => Durations.Sum(windows.InactivityGap, windows.Grace);

    public override StoreDefinition<Windowed<TKey>, TAggregate> Store<TAggregate>(
        string name,
        Serde<TKey> keys,
        Serde<TAggregate> values,
        Materialized<TKey, TAggregate>? materialized,
        bool isAtClose
    ) => WindowStore(name, keys, values, materialized, WindowFormat.Session, 0, Durations.Sum(windows.InactivityGap, windows.Grace), isAtClose);

    public override Serde<Windowed<TKey>> Written(Serde<TKey> keys) => WindowBytes.Serde(keys, WindowFormat.Session);

    public override Node Create<TValue, TAggregate>(
        string name,
        StoredRows<Windowed<TKey>, TAggregate> rows,
        Aggregator<TKey, TValue, TAggregate> combination,
        bool isAtClose
    ) => new SessionNode<TKey, TValue, TAggregate>(name, rows, windows, combination, isAtClose);
}
