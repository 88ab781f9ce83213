using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.PlainJson;
using Barnabas.Connect.Records;
using Barnabas.Connect.Storage.Schemas;

namespace Barnabas.Connect.Storage.Formats;

/// <summary>The schema sources of a <see cref="TypedFormat"/>.</summary>
/// <param name="Configured">The schema of schemaless values; null to infer it.</param>
/// <param name="Compatibility">The value of <c>schema.compatibility</c>, in uppercase.</param>
/// <param name="Inferred">Opens a topic's inferred schema.</param>
/// <param name="Types">Resolves the type mapping of a topic's dataset; null if the format has only one.</param>
/// <param name="Json">The settings for schemaless values.</param>
/// <param name="Warnings">Receives the columns that round a value.</param>
/// <param name="ReportZeroDate">Receives the topic and the field of a zero date that is stored as null.</param>
internal sealed record SchemaOptions(
    Schema? Configured,
    string Compatibility,
    Func<string, DatasetTypes, InferredSchema> Inferred,
    Func<string, CancellationToken, Task<DatasetTypes>>? Types,
    PlainJsonOptions Json,
    RoundingWarnings Warnings,
    Action<string, string> ReportZeroDate
);

/// <summary>A format whose files have a schema: the record's own, the configured one, or one that is inferred.</summary>
internal abstract class TypedFormat(SchemaOptions options, bool isParquet) : FileFormat
{
    private const int MaxCachedEntries = 10_000;

    private readonly RowEncoder _encoder = new();
    private readonly UsualSchemas _usual = new(isParquet);
    private readonly JsonProjection _projection = new(options.Json, options.Warnings);
    private readonly Dictionary<string, DatasetTypes> _types = [];

    // Partitions are encoded concurrently, and must not extend a schema at the same time.
    private readonly SemaphoreSlim _storeAccess = new(1);
    private readonly Dictionary<string, InferredSchema> _inferred = [];
    private readonly Dictionary<(string Topic, string? Name), FixedSchema> _projections = [];
    private readonly SchemaCache<FixedSchema> _validated = new();
    private readonly SchemaCache<Projection> _checkedProjections = new();
    private (string Topic, InferredSchema Schema) _lastInferred;

    // Most values fit their inferred schema as they are, so they are projected only after one has not.
    private bool _needsProjection = options.Json.OverflowColumn is not null;

    public override ReadOnlySpan<byte> Row => _encoder.Row;

    public override void Trim(long maxBytes) => _encoder.Trim(maxBytes);

    public override ValueTask<RowSchema?> EncodeAsync(SinkRecord record, DatasetUseCheck? isInUse, CancellationToken cancellationToken)
    {
        var value = record.Value!;
        if ((record.ValueSchema ?? options.Configured) is { } declared)
        {
            var types = DatasetTypes.Plain;
            if (options.Types is not null && !_types.TryGetValue(record.Topic, out types))
                return ResolveTypesAsync(record, isInUse, cancellationToken);
            var target = record.ValueSchema is null ? Validated(declared, types) : Project(record.Topic, Validated(_usual.Of(declared), types));
            if (record.ValueSchema is null)
                value = _projection.Project(value, target.Current, record.Topic, types, keepsUnknown: false);
            _encoder.Encode(target.Current, value, types);
            foreach (var field in _encoder.ZeroDates)
                options.ReportZeroDate(record.Topic, field);
            return record.ValueSchema is null && _encoder.UnknownField is { } name
                ? throw MissingColumn(record, $"Field '{name}' is not in value.schema. Add it there, or drop it with ReplaceField.")
                : new(target);
        }
        if (record.Topic != _lastInferred.Topic && options.Types is not null && !_types.ContainsKey(record.Topic))
            return ResolveTypesAsync(record, isInUse, cancellationToken);
        var inferred = InferredFor(record.Topic);
        if (inferred.Known is null)
            return InferAsync(inferred, record, isInUse, cancellationToken);
        try
        {
            if (_needsProjection || !TryEncodeUnchanged(inferred.Known, value))
                EncodeInferred(inferred.Known, record, keepsUnknown: true);
        }
        catch (DataException error)
        {
            throw inferred.WithAdvice(error);
        }

        return _encoder.UnknownField is null ? new(inferred) : InferAsync(inferred, record, isInUse, cancellationToken);
    }

    private static bool FitsNewDataset(object value)
    {
        try
        {
            return SchemaInference.Extend(null, value) is not null;
        }
        catch (DataException)
        {
            return false;
        }
    }

    // A field without a column can send its record to the dead letter topic or fail the task, but never causes it to be skipped.
    private ConnectException MissingColumn(SinkRecord record, string problem) =>
        options.Json.DropsBadRecords
            ? new RetriableException(
                $"The record at topic {record.OriginalTopic}, partition {record.OriginalPartition}, offset {record.Offset} waits for a column. "
                    + $"{problem} {PlainJsonOptions.OverflowAdvice}"
            )
            : new DataException($"{problem} {PlainJsonOptions.OverflowAdvice}");

    private bool TryEncodeUnchanged(Schema schema, object value)
    {
        try
        {
            _encoder.Encode(schema, value);
            return true;
        }
        catch (DataException)
        {
            return false;
        }
    }

    private void EncodeInferred(Schema schema, SinkRecord record, bool keepsUnknown)
    {
        var value = _projection.Project(record.Value!, schema, record.Topic, DatasetTypes.Plain, keepsUnknown);
        _needsProjection |= !ReferenceEquals(value, record.Value);
        _encoder.Encode(schema, value);
    }

    private async ValueTask<RowSchema?> InferAsync(InferredSchema inferred, SinkRecord record, DatasetUseCheck? isInUse, CancellationToken cancellationToken)
    {
        if (record.Value is not IReadOnlyDictionary<object, object?> fields)
            throw new DataException("A value without a schema must be a JSON object.");
        await _storeAccess.WaitAsync(cancellationToken);
        try
        {
            if (inferred.Known is null && isInUse is not null)
                await inferred.DiscardIfDatasetDeletedAsync(isInUse, cancellationToken);
            var hasColumns = await TryAddColumnsAsync(inferred, record, fields, cancellationToken);
            EncodeInferred(inferred.Current, record, keepsUnknown: hasColumns);
            return inferred;
        }
        catch (DataException error) when (inferred.Known is not null)
        {
            throw inferred.WithAdvice(error);
        }
        finally
        {
            _storeAccess.Release();
        }
    }

    // Returns false if the record's new fields exceed a limit of the schema, and must therefore overflow.
    private async Task<bool> TryAddColumnsAsync(
        InferredSchema inferred,
        SinkRecord record,
        IReadOnlyDictionary<object, object?> fields,
        CancellationToken token
    )
    {
        var column = options.Json.OverflowColumn;
        if (column is not null)
        {
            // Every new file has the overflow column, because readers often take the columns from a single file.
            await inferred.ExtendAsync(new Dictionary<object, object?> { [column] = "" }, _ => { }, token);
            if (SchemaInference.FindField(inferred.Current, column)?.Schema.Type != SchemaType.String)
                throw new ConnectException($"The dataset's column {column} is not a string. Set {PlainJsonOptions.OverflowKey} to another name.");
        }

        var isWithinLimits = false;
        try
        {
            await inferred.ExtendAsync(fields, Check, token);
            return true;
        }
        catch (DataException) when (column is not null)
        {
            await AddValidColumnsAsync(inferred, record, fields, token);
            return false;
        }
        catch (DataException error) when (!isWithinLimits && inferred.Known is not null && FitsNewDataset(fields))
        {
            throw MissingColumn(record, error.Message);
        }

        void Check(Schema schema)
        {
            isWithinLimits = true;
            EncodeInferred(schema, record, keepsUnknown: true);
        }
    }

    // A field with an invalid name or too much nesting does not keep the record's other new fields from getting their columns.
    private async Task AddValidColumnsAsync(InferredSchema inferred, SinkRecord record, IReadOnlyDictionary<object, object?> fields, CancellationToken token)
    {
        var valid = fields.Where(field => FitsNewDataset(new Dictionary<object, object?> { [field.Key] = field.Value })).ToDictionary();
        try
        {
            await inferred.ExtendAsync(valid, schema => EncodeInferred(schema, record, keepsUnknown: false), token);
        }
        catch (DataException)
        {
            // The fields overflow. If the record itself is invalid, the caller fails to encode it.
        }
    }

    private async ValueTask<RowSchema?> ResolveTypesAsync(SinkRecord record, DatasetUseCheck? isInUse, CancellationToken cancellationToken)
    {
        await _storeAccess.WaitAsync(cancellationToken);
        try
        {
            if (_types.Count >= MaxCachedEntries)
                _types.Clear();
            if (!_types.ContainsKey(record.Topic))
                _types[record.Topic] = await options.Types!(record.Topic, cancellationToken);
        }
        finally
        {
            _storeAccess.Release();
        }
        return await EncodeAsync(record, isInUse, cancellationToken);
    }

    private InferredSchema InferredFor(string topic)
    {
        if (topic == _lastInferred.Topic)
            return _lastInferred.Schema;
        if (!_inferred.TryGetValue(topic, out var schema))
        {
            if (_inferred.Count == MaxCachedEntries)
                _inferred.Clear();
            _inferred[topic] = schema = options.Inferred(topic, _types.GetValueOrDefault(topic));
        }

        _lastInferred = (topic, schema);
        return schema;
    }

    private FixedSchema Validated(Schema schema, DatasetTypes types)
    {
        if (_validated.Find(schema) is { } known && known.Types == types)
            return known;
        ColumnSchemas.Validate(schema, isParquet);
        return _validated.Add(schema, new FixedSchema(schema) { Types = types });
    }

    // BACKWARD and FULL write older versions with the newest schema that the task has seen, and FORWARD writes newer versions with the oldest.
    private FixedSchema Project(string topic, FixedSchema declared)
    {
        if (options.Compatibility == "NONE" || declared.Current.Version is not { } version)
            return declared;
        var key = (topic, declared.Current.Name);
        if (_projections.TryGetValue(key, out var target))
        {
            if (options.Compatibility == "FORWARD" ? version > target.Current.Version : version < target.Current.Version)
                return CanProject(declared.Current, target.Current) ? target : declared;
        }
        else if (_projections.Count == MaxCachedEntries)
        {
            _projections.Clear();
        }

        return _projections[key] = declared;
    }

    private bool CanProject(Schema source, Schema target)
    {
        if (_checkedProjections.Find(source) is { } known && ReferenceEquals(known.Target, target))
            return known.IsSafe;
        var isSafe = SchemaProjection.PreservesValues(source, target, dropsAddedFields: options.Compatibility == "FORWARD");
        return _checkedProjections.Add(source, new(target, isSafe)).IsSafe;
    }

    private sealed record Projection(Schema Target, bool IsSafe);
}
