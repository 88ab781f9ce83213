using Barnabas.Connect.Config;
using Barnabas.Connect.Errors;
using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Documents;
using Microsoft.Extensions.Logging;
using MongoDB.Bson;
using MongoDB.Driver;

namespace Barnabas.Connect.MongoDb.Source;

/// <summary>Reads the change stream, and reopens it at <see cref="Token"/> after <see cref="CloseAsync"/> or an invalidate event. Not thread-safe.</summary>
internal sealed class ChangeStreamReader(MongoConnection connection, SourceConfig config, BsonDocument? token, ILogger logger)
{
    public const string SplitStage = "$changeStreamSplitLargeEvent";

    private const int NamespaceNotFound = 26;
    private const int InvalidResumeToken = 260;
    private const int FatalError = 280;
    private const int UnknownStage = 40324;
    private const int CannotSplit = 7182500;

    private readonly OplogHistory _history = new(connection, config, logger);

    // If the user's pipeline splits events, the fragments are published as they are.
    private bool _splits = !config.Pipeline.Any(stage => stage.Contains(SplitStage));
    private BsonTimestamp? _startTime = config.StartTime;
    private IChangeStreamCursor<BsonDocument>? _cursor;
    private BsonDocument? _fragments;

    // The server rejects a token whose event now passes through the pipeline differently. The stream is then replayed from that event's cluster time.
    private OplogPosition? _replay;
    private OplogPosition? _reportedLost;
    private bool _hasRead;
    private Mode _mode;
    private int _singleEventsLeft;

    // An event that is too large fails its whole batch. To skip only that event, it is isolated and then read without its content.
    private enum Mode
    {
        Batches,
        SingleEvents,
        TokenOnly,
    }

    /// <summary>Counts an event that is not returned.</summary>
    public Action<string> Skip { get; init; } = _ => { };

    /// <summary>The position after the events that were returned; null until the first response.</summary>
    public BsonDocument? Token { get; private set; } = token;

    /// <inheritdoc cref="SourcePosition.LastEvent"/>
    public OplogPosition? LastEvent { get; set; }

    /// <summary>Returns a resume token for the current time.</summary>
    public async Task<BsonDocument> MarkAsync(CancellationToken cancellationToken)
    {
        while (Token is null)
            await ReadAsync(cancellationToken);
        await CloseAsync();
        return Token;
    }

    /// <summary>Returns the events of one response, which may be none.</summary>
    /// <exception cref="ConnectException">The stream cannot continue without losing events, and errors are not tolerated.</exception>
    public async Task<List<BsonDocument>> ReadAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (_cursor is null)
            {
                await VerifyHistoryAsync(cancellationToken);
                _cursor = await OpenAsync(cancellationToken);
            }

            if (await _cursor.MoveNextAsync(cancellationToken))
                return await AcceptAsync(_cursor);

            // An invalidate event ended the replay. Another replay would end at the same event.
            if (_replay is not null)
                (Token, _replay) = (_cursor.GetResumeToken() ?? Token, null);
        }
        catch (MongoCommandException error) when (!MongoErrors.IsOutage(error))
        {
            if (!Recover(error))
                throw;
        }

        await CloseAsync();
        return [];
    }

    public Task CloseAsync()
    {
        (var cursor, _cursor, _fragments, _hasRead) = (_cursor, null, null, false);
        return connection.CloseAsync(cursor);
    }

    private static ConnectException LostHistory(string reason) =>
        new(
            $"The change stream's position is no longer in the oplog: {reason}. "
                + "Changes may have been missed. To start again according to startup.mode, stop the connector and reset its offsets. "
                + "To accept the loss, set mongo.errors.tolerance=all"
        );

    // Hosted services have their own error codes.
    private static bool MayRejectSplitting(MongoCommandException error) =>
        error.Code switch
        {
            UnknownStage or MongoErrors.StrictApiError => true,
            FatalError or CannotSplit or MongoErrors.DocumentTooLarge => false,
            _ => error.ErrorMessage?.Contains(SplitStage[1..], StringComparison.Ordinal) == true,
        };

    private async Task VerifyHistoryAsync(CancellationToken cancellationToken)
    {
        // A configured start time may precede the replica set.
        if (OplogPosition.Of(Token) is not { } position || position == _reportedLost || position.Time.Equals(_startTime))
            return;
        var reason =
            await _history.StartsAfterAsync(position.Time, cancellationToken) ? "the replica set was initiated after it"
            : _replay is not null && !await _history.ContainsAsync(position, cancellationToken) ? "the stream does not contain the offset's event"
            : !position.IsEvent && LastEvent is { } last && await _history.HasLostAsync(last, cancellationToken)
                ? "the last published event is missing, as after a restore"
            : null;
        if (reason is null)
            return;
        if (!config.Values.ToleratesLostChanges())
            throw LostHistory(reason);
        MongoLogMessages.OplogReplaced(logger, reason);
        (_reportedLost, LastEvent) = (position, null);
    }

    private async Task<List<BsonDocument>> AcceptAsync(IChangeStreamCursor<BsonDocument> cursor)
    {
        _hasRead = true;
        var events = new List<BsonDocument>();
        foreach (var change in cursor.Current)
        {
            if (Reassemble(change) is { } whole && Advance(whole[BsonDocuments.Id].AsBsonDocument))
                events.Add(whole);
        }

        if (events is [.., var last])
            LastEvent = OplogPosition.Of(last[BsonDocuments.Id].AsBsonDocument);

        // The cursor's token also covers the changes that the pipeline filtered out. In the middle of a split event, it would skip the first fragments.
        if (_fragments is null && cursor.GetResumeToken() is { } end)
            Advance(end);
        if (_mode == Mode.TokenOnly && events is [var skipped, ..])
        {
            MongoLogMessages.LargeEventSkipped(logger, JsonFormatter.Format(skipped, JsonFormat.Relaxed));
            Skip("A change event exceeds 16 MB and cannot be split, and errors are tolerated.");
            (Token, _mode, _singleEventsLeft, events) = (skipped[BsonDocuments.Id].AsBsonDocument, Mode.SingleEvents, 1, []);
            await CloseAsync();
        }
        else if (_mode == Mode.SingleEvents && (_singleEventsLeft -= events.Count) <= 0)
        {
            _mode = Mode.Batches;
            await CloseAsync();
        }

        return events;
    }

    // Returns false for a position that a replay passes again.
    private bool Advance(BsonDocument position)
    {
        // If fragments are published as they are, the rest of the last event may be undelivered.
        if (_replay is not null && OplogPosition.Of(position)?.Compare(_replay) is { } order && (order < 0 || (order == 0 && (_splits || !_replay.IsFragment))))
            return false;
        (Token, _replay) = (position, null);
        return true;
    }

    private BsonDocument? Reassemble(BsonDocument change)
    {
        if (!_splits || change.Field("splitEvent") is not BsonDocument split)
            return change;
        change.Remove("splitEvent");
        var whole = _fragments?.Merge(change, overwriteExistingElements: true) ?? change;
        _fragments = split["fragment"] == split["of"] ? null : whole;
        return _fragments is null ? whole : null;
    }

    // Returns true if the stream should be reopened.
    private bool Recover(MongoCommandException error)
    {
        var isTolerated = config.Values.ToleratesErrors();
        switch (error.Code)
        {
            case InvalidResumeToken when _hasRead:
                // The driver resumes with resumeAfter, which does not accept the token of an invalidate event.
                return true;
            case NamespaceNotFound:
                throw connection.Outage("watch", error);
            case FatalError when _replay is null && OplogPosition.Of(Token) is { IsEvent: true } replay:
                // The token's event no longer matches the pipeline, is split differently or is lost. If the error has another cause, the replay repeats it.
                MongoLogMessages.Replaying(logger, MongoErrors.Describe(error));
                _replay = replay;
                return true;
            case MongoErrors.HistoryLost:
                if (!config.Values.ToleratesLostChanges() || (Token is null && _startTime is null))
                    throw LostHistory(MongoErrors.Describe(error));
                MongoLogMessages.HistoryLost(logger, MongoErrors.Describe(error));
                (Token, LastEvent, _replay, _startTime, _mode) = (null, null, null, null, Mode.Batches);
                return true;
            case MongoErrors.DocumentTooLarge or CannotSplit:
                if (!isTolerated || _mode == Mode.TokenOnly)
                {
                    throw new ConnectException(
                        $"A change event exceeds 16 MB and cannot be split: {MongoErrors.Describe(error)}. "
                            + "Remove large fields with the pipeline, or set mongo.errors.tolerance=all to skip the event"
                    );
                }

                (_mode, _singleEventsLeft) = (_mode + 1, config.BatchSize);
                return true;
            default:
                return false;
        }
    }

    // The server passes the event of the resume token through the pipeline again. It must be reduced if it was skipped, and stay whole if it was split.
    // A fragment's token sorts after that of its event. A replay also passes the earlier events of the same transaction.
    private BsonDocument ReducingStage()
    {
        var position = new BsonDocument("$literal", Token?.Field("_data") ?? "");
        var comparison =
            _mode == Mode.TokenOnly ? "$gte"
            : _replay is null ? "$eq"
            : "$lte";
        var isReduced =
            _mode == Mode.TokenOnly && _replay is not null
                ? new BsonDocument("$literal", true)
                : new BsonDocument(comparison, new BsonArray { "$_id._data", position });
        var reduced = new BsonDocument
        {
            { "_id", "$_id" },
            { "ns", "$ns" },
            { "operationType", "$operationType" },
            { "documentKey", "$documentKey" },
        };
        return new("$replaceWith", new BsonDocument("$cond", new BsonArray { isReduced, reduced, "$$ROOT" }));
    }

    private async Task<IChangeStreamCursor<BsonDocument>> OpenAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await WatchAsync(_splits, cancellationToken);
        }
        catch (MongoCommandException error) when (_splits && MayRejectSplitting(error))
        {
            // Only success without the stage proves that it was the cause: an authorization error quotes the whole command.
            var cursor = await WatchAsync(splits: false, cancellationToken);
            MongoLogMessages.SplittingUnavailable(logger, error.ErrorMessage);
            _splits = false;
            return cursor;
        }
    }

    private Task<IChangeStreamCursor<BsonDocument>> WatchAsync(bool splits, CancellationToken cancellationToken)
    {
        var stages = config.Pipeline.Where(stage => !stage.Contains(SplitStage)).ToList();
        if (_mode != Mode.Batches)
            stages.Add(ReducingStage());
        if (splits || config.Pipeline.Any(stage => stage.Contains(SplitStage)))
            stages.Add(new(SplitStage, new BsonDocument()));
        var options = new ChangeStreamOptions
        {
            StartAfter = _replay is null ? Token : null,
            StartAtOperationTime = Token is null ? _startTime : _replay?.Time,
            BatchSize = _mode == Mode.Batches ? config.BatchSize : 1,
            MaxAwaitTime = config.AwaitTime,
            Collation = config.Collation,
            ShowExpandedEvents = config.Values.GetBoolean("change.stream.show.expanded.events") ? true : null,
            FullDocument = config.Values.GetChoice("change.stream.full.document") switch
            {
                var choice when choice == "updatelookup" || config.Formatter.PublishesDocumentsOnly => ChangeStreamFullDocumentOption.UpdateLookup,
                "whenavailable" => ChangeStreamFullDocumentOption.WhenAvailable,
                "required" => ChangeStreamFullDocumentOption.Required,
                _ => ChangeStreamFullDocumentOption.Default,
            },
            FullDocumentBeforeChange = config.Values.GetChoice("change.stream.full.document.before.change") switch
            {
                "whenavailable" => ChangeStreamFullDocumentBeforeChangeOption.WhenAvailable,
                "required" => ChangeStreamFullDocumentBeforeChangeOption.Required,
                _ => ChangeStreamFullDocumentBeforeChangeOption.Default,
            },
        };
        return config.WatchAsync(connection, stages, options, isDeploymentWide: false, cancellationToken);
    }
}
