using System.Collections.Concurrent;
using Barnabas.Client.Consumer;
using Barnabas.Protocol.Records;
using Barnabas.Streams.Nodes;
using Barnabas.Streams.Processing;
using Barnabas.Streams.State;

namespace Barnabas.Streams.Running;

/// <summary>
/// An instance of a sub-topology for one partition of each input topic, with its nodes, stores and stream time. It does not access the clock or the network:
/// the caller supplies records and time, and receives the output. Not thread-safe.
/// </summary>
internal sealed class StreamTask : IDisposable
{
    // A lower bound of what a cache accounts for each entry.
    private const int MinCacheEntryBytes = 160;

    private readonly List<Node> _nodes;
    private readonly IResubscribingNode[] _foreignKeyJoins;
    private readonly ConcurrentDictionary<object, StreamTask> _processorOwners;
    private readonly List<object> _processors = [];
    private readonly bool _keepsSources;
    private readonly Dictionary<string, ISource> _sources = new(StringComparer.Ordinal);
    private readonly List<(TopicPattern Pattern, ISource Source)> _patterns = [];
    private readonly Dictionary<string, TaskStore> _stores = new(StringComparer.Ordinal);
    private readonly SendRecord _send;
    private readonly Func<long> _now;
    private readonly FailedRecordHandler? _failures;
    private readonly Predicate<string> _mayCache;
    private readonly bool _isExactlyOnce;
    private (string? Topic, ISource? Source) _lastRead;
    private (BorrowedBytes Key, BorrowedBytes Value, IReadOnlyList<RecordHeader>? Headers) _currentRecord;
    private Exception? _failed;
    private volatile Exception? _misuse;
    private RecordOrigin? _origin;

    // Whether _origin is the current record's, and still lacks the copy of the record that a failure handler needs.
    private bool _isSourceBorrowed;
    private (long Total, int Largest) _copiedSourceBytes;

    /// <param name="topology">The topology.</param>
    /// <param name="subtopology">The sub-topology to run.</param>
    /// <param name="partition">The partition.</param>
    /// <param name="options">The application options.</param>
    /// <param name="send">Receives the task's output, including changelog records.</param>
    /// <param name="now">Returns the current time, in Unix epoch milliseconds.</param>
    /// <param name="globals">The task that owns the global stores, or null if there are none.</param>
    /// <param name="failures">The handler for failed records, or null to stop at the first failure.</param>
    /// <param name="uncachedStores">The stores that must not cache their changes, or null for none.</param>
    /// <exception cref="TopologyException">The topology has incompatible nodes.</exception>
    public StreamTask(
        Topology topology,
        Subtopology subtopology,
        int partition,
        StreamsOptions options,
        SendRecord send,
        Func<long> now,
        StreamTask? globals = null,
        FailedRecordHandler? failures = null,
        IReadOnlySet<string>? uncachedStores = null
    )
    {
        (Id, Partition, ApplicationId) = (subtopology.IsGlobal ? "global" : $"{subtopology.Id}_{partition}", partition, options.ApplicationId);
        (_send, _now, Globals, _failures, _isExactlyOnce) = (send, now, globals, failures, options.IsExactlyOnce);
        _mayCache = store => options.CacheMaxBytes > 0 && uncachedStores?.Contains(store) is not true;
        (_processorOwners, _keepsSources) = (topology.ProcessorOwners, failures?.AreHandled is true);
        (Punctuations, Joins) = (new(), new(this));
        EmitInterval = (long)options.EmitInterval.TotalMilliseconds;
        var nodes = subtopology.Nodes.ToDictionary(node => node.Name, node => node.Create(ApplicationId), StringComparer.Ordinal);
        foreach (var definition in subtopology.Nodes)
        {
            foreach (var parent in definition.Parents)
                nodes[parent].Connect(nodes[definition.Name]);
            if (definition.Pattern is { } pattern)
                _patterns.Add((pattern, (ISource)nodes[definition.Name]));
            else
                foreach (var topic in definition.Topics)
                    _sources[topology.NameOf(topic, ApplicationId)] = (ISource)nodes[definition.Name];
        }
        try
        {
            foreach (var store in topology.StoresOf(subtopology).Where(store => !store.IsGlobal || globals is null))
                _stores[store.Name] = new(this, store, options) { TableTopic = store.IsGlobal ? null : store.SourceTopic ?? TableTopicOf(store.Name) };
        }
        catch
        {
            CloseStores();
            throw;
        }
        _nodes = [.. nodes.Values];
        (_foreignKeyJoins, CorrectsJavaFaults) = ([.. _nodes.OfType<IResubscribingNode>()], options.CorrectsJavaFaults);
        Changelogs = [.. _stores.Values.Select(store => store.Changelog).OfType<Changelog>()];
        foreach (var node in _nodes)
            node.Task = this;
        if (_nodes.OfType<IAsyncNode>().ToList() is { Count: > 0 } asyncNodes)
            AsyncCalls = new(asyncNodes, asyncNodes.FindAll(node => subtopology.CanBypass(((Node)node).Name)));

        string? TableTopicOf(string store) =>
            subtopology
                .Nodes.Where(node =>
                    node.Stores.Contains(store)
                    && nodes[node.Name].GetType() is { IsGenericType: true } type
                    && type.GetGenericTypeDefinition() == typeof(TableNode<,>)
                )
                .SelectMany(table => subtopology.Nodes.Where(node => table.Parents.Contains(node.Name) && node.Pattern is null))
                .SelectMany(source => source.Topics)
                .ToList()
                is [var topic]
            && !topology.IsInternal(topic)
                ? topic
                : null;
    }

    /// <summary>Opens the processors. Call it after the stores are restored.</summary>
    public void Begin()
    {
        lock (Gate)
        {
            if (_isExactlyOnce)
                foreach (var store in _stores.Values)
                    store.DropCheckpoint();
            foreach (var node in _nodes)
                node.Create(this);
            foreach (var node in _nodes)
                node.Open(this);
            (IsRunning, HasBegun) = (true, true);
        }
    }

    /// <summary>Flushes the caches and closes the processors before the last commit. A resumed task creates new processors.</summary>
    public void Suspend()
    {
        lock (Gate)
        {
            if (IsRunning)
                Flush();
            CloseNodes();
        }
    }

    /// <summary>Whether the processors are open.</summary>
    public bool IsRunning { get; private set; }

    /// <summary>Whether the task has ever been restored and started, even if it is now suspended.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>Whether the task has produced output since this flag was last reset.</summary>
    public bool HasWritten { get; set; }

    public string ApplicationId { get; }

    public IReadOnlyList<Changelog> Changelogs { get; }

    public IReadOnlyCollection<TaskStore> Stores => _stores.Values;

    /// <summary>Whether the task's stores may be written only while <see cref="Gate"/> is held. The test driver populates stores without that lock.</summary>
    public bool GuardsStores { get; init; }

    /// <summary>The lock that guards the task and its stores against concurrent interactive queries.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Whether the stores are closed. Read it while holding <see cref="Gate"/>.</summary>
    public bool IsDisposed { get; private set; }

    /// <summary>The task that owns the global stores, or null if there are none.</summary>
    public StreamTask? Globals { get; }

    /// <summary>The full names of the input topics that are subscribed to by name.</summary>
    public IReadOnlyCollection<string> Topics => _sources.Keys;

    public string Id { get; }

    public int Partition { get; }

    public long StreamTime { get; private set; } = -1;

    public long WallClockTime => _now();

    /// <summary>The minimum time between scans for results that are due, in milliseconds. It limits the cost of scanning.</summary>
    public long EmitInterval { get; }

    /// <summary>The origin of the current record, or of the earlier record that caused the current work.</summary>
    public RecordOrigin? Origin => _isSourceBorrowed ? CopySource() : _origin;

    /// <summary>The in-flight calls of the task's asynchronous operators, or null if the task has no such operator.</summary>
    public AsyncCalls? AsyncCalls { get; }

    public bool HasAsyncCalls => AsyncCalls is { IsBusy: true };

    /// <summary>
    /// Whether the task can process another record now. If a stream-time punctuator is due, input waits until the asynchronous results of earlier records have
    /// been forwarded.
    /// </summary>
    public bool AcceptsInput => AsyncCalls is not { IsBusy: true } calls || !calls.IsFull && !Punctuations.IsDue(PunctuationType.StreamTime, StreamTime);

    /// <summary>The timestamp of the current record, in Unix epoch milliseconds, which store writes use. It is 0 outside a processor call.</summary>
    public long RecordTime { get; private set; }

    /// <summary>Raised once, when the task's processors are closed.</summary>
    public event Action? Closing;

    /// <inheritdoc cref="StreamsOptions.CorrectsJavaFaults"/>
    public bool CorrectsJavaFaults { get; }

    public TaskJoins Joins { get; }

    public Punctuations Punctuations { get; }

    /// <summary>Processor metadata that must survive a restart, keyed by store name. It is committed with the offsets.</summary>
    public Dictionary<string, long> Marks { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether a processor has requested a commit since the last one, or a store needs one.</summary>
    public bool WantsCommit
    {
        get => field || _stores.Values.Any(static store => store.Typed is IDeferredChangelogStore { NeedsCommit: true });
        private set;
    }

    public Node NodeOf(string name) => _nodes.First(node => node.Name == name);

    /// <summary>Whether a store may cache updates until a commit.</summary>
    public bool MayCache(string store) => _mayCache(store);

    public bool Has(string store) => _stores.ContainsKey(store);

    /// <summary>Whether a store is a global one, which all processors may read.</summary>
    public bool IsGlobal(string store) => Globals?.Has(store) is true;

    /// <summary>Gets the typed store with the given name.</summary>
    public object Store(string name) =>
        _stores.TryGetValue(name, out var store) ? store.Typed : Globals?.Store(name) ?? throw new TopologyException($"There is no store {name}.");

    /// <summary>
    /// Gets a store as the requested type, or null if it has another type. Global stores are read-only, because the global thread writes them.
    /// </summary>
    public TStore? View<TStore>(string name)
        where TStore : class
    {
        var store = Store(name);
        if (IsGlobal(name) && Globals is { } globals)
            return (store as IViewedStore)?.Shared(new(name, allowStale: false, () => [ThreadTasks.Of(globals)])) as TStore;
        return store as TStore ?? (store as IViewedStore)?.View as TStore;
    }

    /// <inheritdoc cref="TaskStore.ClearEntries"/>
    public void ClearStore(Changelog changelog)
    {
        lock (Gate)
            _stores[changelog.Store].ClearEntries();
    }

    /// <inheritdoc cref="TaskStore.Restore"/>
    public int Restore(Changelog changelog, FetchedBatches changes, long end, SourceTableReader? source)
    {
        lock (Gate)
            return _stores[changelog.Store].Restore(changes, end, source);
    }

    /// <inheritdoc cref="TaskStore.Checkpoint"/>
    public void Checkpoint(bool isClosing)
    {
        lock (Gate)
            foreach (var store in _stores.Values)
                store.Checkpoint(isClosing);
    }

    public bool Reads(string topic) => SourceOf(topic) is not null;

    /// <summary>Returns the record with the timestamp that its source extracts, which determines the processing order.</summary>
    public InputRecord WithExtractedTime(in InputRecord record) => SourceOf(record.Topic)!.WithExtractedTime(record);

    /// <returns>The record's timestamp, or a negative value if it was skipped.</returns>
    public long Process(in InputRecord record)
    {
        if (!ReferenceEquals(record.Topic, _lastRead.Topic))
            _lastRead = (record.Topic, SourceOf(record.Topic));
        lock (Gate)
        {
            _currentRecord = (record.Key, record.Value, record.Headers);
            (_origin, _isSourceBorrowed) = (new RecordOrigin(record.Topic, record.Partition, record.Offset), _keepsSources);
            var time = _lastRead.Source!.Receive(record);
            Joins.EmitAll();
            (_origin, _isSourceBorrowed, _currentRecord) = (null, false, default);
            if (!HasAsyncCalls)
                Punctuate(PunctuationType.StreamTime, StreamTime);
            return time;
        }
    }

    /// <summary>Forwards the results of completed asynchronous calls, and starts the calls that waited for them.</summary>
    /// <returns>Whether there was anything to do.</returns>
    public bool ResumeAsyncCalls()
    {
        if (AsyncCalls is not { IsBusy: true } calls)
            return false;
        lock (Gate)
        {
            var hasRun = calls.RunPosted();
            Joins.EmitAll();
            if (!calls.IsBusy)
                Punctuate(PunctuationType.StreamTime, StreamTime);
            return hasRun;
        }
    }

    /// <summary>Reserves a processor instance until this task closes its processors.</summary>
    /// <exception cref="TopologyException">Another task or node is using the instance.</exception>
    public T Claim<T>(T processor, string node)
        where T : class
    {
        if (processor is null)
            throw new TopologyException($"The supplier of {node} returned null.");
        if (!_processorOwners.TryAdd(processor, this))
        {
            throw new TopologyException(
                $"The supplier of {node} returned a {processor.GetType().Name} that is already in use. Each task needs its own processor: "
                    + "return a new instance from every call, not a singleton."
            );
        }
        _processors.Add(processor);
        return processor;
    }

    /// <summary>
    /// Creates the exception for an illegal call from another thread. Also fails the stream task, because the calling code may never be awaited and the
    /// exception would then go unnoticed.
    /// </summary>
    public InvalidOperationException Misuse(string message)
    {
        _misuse ??= new InvalidOperationException(message);
        return new(message);
    }

    /// <exception cref="InvalidOperationException">The caller is not in a processor's method or a punctuator.</exception>
    public void CheckStoreWrite()
    {
        if (GuardsStores && !Gate.IsHeldByCurrentThread)
            throw Misuse($"A store of task {Id} was written after an await or from another thread. Write it in Process, a punctuator or UseStoreAsync.");
    }

    /// <summary>Reports that a node or store omits the current record from its results. Every such omission must come here.</summary>
    public void Drop(DropReason reason, string node)
    {
        StreamsTelemetry.Dropped(this, reason);
        _failures?.OnDropped(DescribeCurrent(FailureStage.Processing, node), reason);
    }

    /// <summary>Runs the wall-clock punctuators that are due.</summary>
    public void PunctuateByClock()
    {
        if (_misuse is { } misuse)
            throw misuse;
        if (AsyncCalls is { IsOverloaded: true })
            return;
        lock (Gate)
            Punctuate(PunctuationType.WallClockTime, WallClockTime);
    }

    /// <summary>Advances stream time to the given timestamp, if that is later.</summary>
    public void AdvanceStreamTime(long time) => StreamTime = Math.Max(StreamTime, time);

    /// <summary>Reports a failed record, and returns whether to skip it and its results.</summary>
    public bool ShouldSkipAfter(Exception error, FailureStage stage, string node)
    {
        // Do not report the same exception again as it propagates through upstream nodes.
        if (_failures is null || ReferenceEquals(error, _failed) || FailedRecordHandler.IsFatal(error))
            return false;
        if (_failures.ShouldSkip(DescribeCurrent(stage, node), error))
            return true;
        _failed = error;
        return false;
    }

    /// <summary>Attributes the current work to an earlier record until the returned scope is disposed.</summary>
    public OriginScope EnterOrigin(RecordOrigin? origin)
    {
        var before = Origin;
        _origin = origin;
        return new OriginScope(this, before);
    }

    public void Send(in OutputRecord record)
    {
        HasWritten = true;
        _send(record);
    }

    public void RequestCommit() => WantsCommit = true;

    /// <summary>The approximate size of the cached changes, in bytes.</summary>
    public long HeldBytes
    {
        get
        {
            var cached = _stores.Values.Sum(store => (store.Typed as ICachedStore)?.HeldBytes ?? 0);
            // Each entry references the copy of at most one source record.
            return cached + Math.Min(_copiedSourceBytes.Total, cached / MinCacheEntryBytes * _copiedSourceBytes.Largest);
        }
    }

    /// <summary>Flushes all caches, so that the results of all processed records are written.</summary>
    public void Flush()
    {
        if (_misuse is { } misuse)
            throw misuse;
        lock (Gate)
        {
            (WantsCommit, _copiedSourceBytes) = (false, default);
            // Flushing a backlog expires windows that a join still looks up when the other table's cache is flushed.
            foreach (var store in _stores.Values)
                store.CachedWindows?.DeferExpiry();
            FlushCaches();
            foreach (var join in _foreignKeyJoins)
                if (join.Resubscribe())
                    FlushCaches();
            foreach (var store in _stores.Values)
                store.Windows?.ResumeExpiry();
            // A crash would lose a result that is removed from the changelog while it is in an asynchronous call. A commit flushes again after the calls.
            if (!HasAsyncCalls)
                foreach (var store in _stores.Values)
                    (store.Typed as IDeferredChangelogStore)?.WriteChanges();
            foreach (var store in _stores.Values)
                store.PrepareCommit();
        }
    }

    /// <summary>Sets the timestamp for store writes. Disposing the returned scope restores the previous timestamp.</summary>
    public TimestampScope EnterTimestamp(long time)
    {
        var before = RecordTime;
        RecordTime = time;
        return new TimestampScope(this, before);
    }

    private FailedRecord DescribeCurrent(FailureStage stage, string node)
    {
        var origin = Origin ?? new RecordOrigin("", -1, -1);
        BorrowedBytes key = origin.Source?.Key,
            value = origin.Source?.Value;
        return new(stage, Id, node, origin, key.Memory, value.Memory, origin.Source?.Headers ?? []);
    }

    private void FlushCaches()
    {
        // A change that leaves one cache may enter another that was flushed before.
        do
        {
            foreach (var store in _stores.Values)
                (store.Typed as ICachedStore)?.Flush();
        } while (HeldBytes > 0 || Joins.EmitNext());
    }

    private RecordOrigin? CopySource()
    {
        var size = _currentRecord.Key.Span.Length + _currentRecord.Value.Span.Length;
        (_isSourceBorrowed, _copiedSourceBytes) = (false, (_copiedSourceBytes.Total + size, Math.Max(_copiedSourceBytes.Largest, size)));
        return _origin = _origin!.Value with { Source = new(_currentRecord.Key.ToArray(), _currentRecord.Value.ToArray(), _currentRecord.Headers!) };
    }

    private void CloseNodes()
    {
        try
        {
            if (!IsRunning)
                return;
            IsRunning = false;
            foreach (var node in _nodes)
                node.Close();
            Closing?.Invoke();
            Closing = null;
            Punctuations.Clear();
        }
        finally
        {
            foreach (var processor in _processors)
                _processorOwners.TryRemove(processor, out _);
            _processors.Clear();
        }
    }

    private void CloseStores()
    {
        foreach (var store in _stores.Values)
            store.Dispose();
    }

    private ISource? SourceOf(string topic)
    {
        if (_sources.TryGetValue(topic, out var known) || _patterns.Find(one => one.Pattern.Matches(topic)).Source is not { } found)
            return known;
        return _sources[topic] = found;
    }

    private void Punctuate(PunctuationType type, long time)
    {
        using var _ = EnterTimestamp(time);
        Punctuations.Run(type, time);
        Joins.EmitAll();
    }

    public void Dispose()
    {
        lock (Gate)
        {
            if (IsDisposed)
                return;
            IsDisposed = true;
            // After a failure, the current record's buffer has been released.
            (_origin, _isSourceBorrowed) = (null, false);
            try
            {
                AsyncCalls?.Dispose();
                CloseNodes();
            }
            finally
            {
                CloseStores();
            }
        }
    }

    /// <summary>A scope that restores the previous record origin when disposed.</summary>
    public readonly struct OriginScope(StreamTask task, RecordOrigin? before) : IDisposable
    {
        public void Dispose() => task._origin = before;
    }

    /// <summary>A scope that restores the previous record timestamp when disposed.</summary>
    public readonly struct TimestampScope(StreamTask task, long before) : IDisposable
    {
        public void Dispose() => task.RecordTime = before;
    }
}
