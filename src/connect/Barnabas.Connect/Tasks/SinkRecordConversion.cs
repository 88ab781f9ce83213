using Barnabas.Client.Consumer;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Connect.Records;

namespace Barnabas.Connect.Tasks;

/// <summary>Converts consumed records to sink records: converters first, then transforms. Belongs to one task's loop.</summary>
internal sealed class SinkRecordConversion(SinkTaskSetup setup, FailedRecords failures, SinkLedger ledger, TruncationGuard truncations)
    : IRecordConversion<SinkRecord>
{
    private readonly TaskPipeline _pipeline = setup.Pipeline;
    private readonly string _keyConverterName = setup.Pipeline.KeyConverter.GetType().FullName!;
    private readonly string _valueConverterName = setup.Pipeline.ValueConverter.GetType().FullName!;
    private readonly string _headerConverterName = setup.Pipeline.HeaderConverter.GetType().FullName!;

    // The built-in converters do not read headers, so the headers are not copied for them.
    private readonly bool _passesHeaders = !IsBuiltIn(setup.Pipeline.KeyConverter) || !IsBuiltIn(setup.Pipeline.ValueConverter);
    private Progress _progress;

    public RecordStep Step { get; } = new(ErrorStage.KeyConverter, "");

    public string? Advice => _pipeline.AdviceFor(Step.Stage);

    /// <summary>The dead letters of the records that <see cref="ConvertAsync"/> has skipped.</summary>
    public PendingLetters Letters { get; } = new(setup.DeadLetters);

    public required bool AddsFingerprints { get; init; }

    public Action<string?> WaitsFor { get; set; } = _ => { };

    /// <summary>Returns the record for the sink, or null if a transform or a tolerated error dropped it.</summary>
    /// <exception cref="Errors.ConnectException">The conversion failed, and errors are not tolerated.</exception>
    public async ValueTask<SinkRecord?> ConvertAsync(ConsumeResult<byte[]?, byte[]?> result, CancellationToken cancellationToken)
    {
        _progress = new Progress { Consumed = result };
        var record = await setup.Tolerance.ExecuteAsync(this, cancellationToken);
        _progress = default;
        if (setup.Tolerance.Failure is { } failure)
            await Letters.AddAsync(failures.SkipAsync(ConsumedRecord.Of(result), failure, cancellationToken), PendingLetters.SizeOf(result.Key, result.Value));
        else if (record is null)
            ledger.Filter(result.TopicPartition, result.Offset);
        return record;
    }

    public string DescribeRecord() => ConsumedRecord.FormatLocation(_progress.Consumed.Topic, _progress.Consumed.Partition, _progress.Consumed.Offset);

    public async ValueTask<SinkRecord?> ResumeAsync(CancellationToken cancellationToken)
    {
        if (_progress.Record is null)
        {
            var topic = _progress.Consumed.Topic;
            var headers = _passesHeaders ? RawHeaders(_progress.Consumed) : ConnectHeaders.Empty;
            var (key, value) = (_progress.Consumed.Key, _progress.Consumed.Value);
            if (Truncations.RecordKey.SequenceEqual(key))
                (key, value) = (null, value is [] ? null : value);
            Step.Begin(ErrorStage.KeyConverter, _keyConverterName);
            _progress.Key ??= await _pipeline.KeyConverter.ToConnectDataAsync(topic, headers, key, cancellationToken);
            Step.Begin(ErrorStage.ValueConverter, _valueConverterName);
            _progress.Value ??= await _pipeline.ValueConverter.ToConnectDataAsync(topic, headers, value, cancellationToken);
            var record = CreateRecord(_progress.Consumed, _progress.Key.Value, _progress.Value.Value);
            truncations.Observe(record);
            if (Truncations.Matches(record))
                return truncations.Transform(record);
            _progress.Record = record;
        }

        _pipeline.Transforms.Resume(ref _progress.Record, ref _progress.NextTransform, Step);
        if (_progress.Record is SinkRecord result)
            truncations.ObserveResult(result);
        return (SinkRecord?)_progress.Record;
    }

    private static bool IsBuiltIn(IConverter converter) => converter is JsonConverter || converter.GetType().Assembly == typeof(StringConverter).Assembly;

    private static ConnectHeaders RawHeaders(in ConsumeResult<byte[]?, byte[]?> result) =>
        result.Headers.Count == 0
            ? ConnectHeaders.Empty
            : new(result.Headers.Select(header => new ConnectHeader(header.Key, Schema.OptionalBytes, header.Value?.ToArray())));

    private SinkRecord CreateRecord(in ConsumeResult<byte[]?, byte[]?> result, SchemaAndValue key, SchemaAndValue value) =>
        new()
        {
            Topic = result.Topic,
            Partition = result.Partition,
            OriginalTopic = result.Topic,
            OriginalPartition = result.Partition,
            KeySchema = key.Schema,
            Key = key.Value,
            ValueSchema = value.Schema,
            Value = value.Value,
            Timestamp = result.Timestamp < 0 ? null : result.Timestamp,
            TimestampType = result.TimestampType,
            Offset = result.Offset,
            Fingerprint = AddsFingerprints ? RecordFingerprint.Of(result) : 0,
            Headers = result.Headers.Count == 0 ? ConnectHeaders.Empty : ConvertHeaders(result),
            Original = failures.KeepsOriginals ? ConsumedRecord.Of(result) : null,
            SizeInBytes = (result.Key?.Length ?? 0) + (result.Value?.Length ?? 0),
        };

    private ConnectHeaders ConvertHeaders(ConsumeResult<byte[]?, byte[]?> result)
    {
        Step.Begin(ErrorStage.HeaderConverter, _headerConverterName);
        return new ConnectHeaders(
            result.Headers.Select(header =>
            {
                var value = _pipeline.HeaderConverter.ToConnectHeader(result.Topic, header.Key, header.Value?.ToArray());
                return new ConnectHeader(header.Key, value.Schema, value.Value);
            })
        );
    }

    /// <summary>The current record and the results of its completed steps.</summary>
    private struct Progress
    {
        public ConsumeResult<byte[]?, byte[]?> Consumed;
        public SchemaAndValue? Key;
        public SchemaAndValue? Value;
        public ConnectRecord? Record;
        public int NextTransform;
    }
}
