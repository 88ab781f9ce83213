using System.Text;
using Barnabas.Client.Producer;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Connect.Errors;
using Barnabas.Connect.PlainJson;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Tasks;

/// <summary>Converts source records to producer records (transforms first, then converters) and creates missing topics. Belongs to one task's loop.</summary>
internal sealed class SourceRecordConversion(
    SourceTaskSetup setup,
    Action<string> uses,
    SkippedRecords skipped,
    RecordLedger records,
    TruncationRouter truncations
) : IRecordConversion<ProducerRecord<byte[]?, byte[]?>?>
{
    private readonly HashSet<string> _existingTopics = [];
    private readonly HashSet<string> _reportedTopics = [];
    private readonly TaskPipeline _pipeline = setup.Pipeline;
    private readonly string _headerConverterName = setup.Pipeline.HeaderConverter.GetType().FullName!;
    private readonly string _keyConverterName = setup.Pipeline.KeyConverter.GetType().FullName!;
    private readonly string _valueConverterName = setup.Pipeline.ValueConverter.GetType().FullName!;
    private (ConnectHeaders Original, List<RecordHeader> Converted)? _constantHeaders;
    private EncodedHeaders? _encodedHeaders;
    private Progress _progress;

    public RecordStep Step { get; } = new(ErrorStage.Transformation, "");

    public string? Advice => _pipeline.AdviceFor(Step.Stage);

    public Action<string?> WaitsFor { get; set; } = _ => { };

    public IDeliveryJournal? Journal { get; set; }

    /// <summary>Starts to write a dead letter for the loop. Set if the task has a dead letter queue.</summary>
    public Func<DeadLetter, RecordFailure, Task>? WriteDeadLetter { get; init; }

    /// <summary>Returns the record for Kafka, or null if it has only an offset, or if a transform or a tolerated error dropped it.</summary>
    /// <exception cref="ConnectException">The conversion failed, and errors are not tolerated.</exception>
    public async ValueTask<ProducerRecord<byte[]?, byte[]?>?> ConvertAsync(SourceRecord record, CancellationToken cancellationToken)
    {
        if (record.IsOffsetOnly)
            return null;
        if (record.Defect is { } defect && setup.ToleratesDefects)
        {
            await SkipAsync(record, record, new RecordFailure(ErrorStage.TaskPoll, typeof(SourceTask).FullName!, new DataException(defect), 1));
            return null;
        }

        _progress = new Progress { Polled = record, Record = record };
        var result = await setup.Tolerance.ExecuteAsync(this, cancellationToken);
        var reached = _progress.Record;
        _progress = default;
        if (setup.Tolerance.Failure is { } failure)
        {
            // The record as it reached the failed step, so that earlier transforms have removed the fields that must not be in Kafka.
            await SkipAsync(record, reached ?? record, failure);
        }
        else if (result is null)
        {
            Journal?.OnDropped(record.SourceOffset, null);
            records.Settle(RecordOutcome.Filtered);
        }

        if (result is not { } converted)
            return null;
        if (!_reportedTopics.Contains(converted.Topic))
            await UseTopicAsync(converted.Topic, cancellationToken);
        if (converted.Key is null && Truncations.Matches(record))
            converted = await truncations.AddKeyAsync(converted, cancellationToken);
        if (
            setup.Limits is null
            || Journal is { RetriesRejections: true }
            || await setup.Limits.FindRejectionAsync(converted, cancellationToken) is not { } error
        )
            return converted;
        var rejection = new RecordFailure(ErrorStage.KafkaProduce, typeof(ExactlyOnceWorkerSourceTask).FullName!, error, 1);
        ReportSkipped(RecordOrigin.Of(record), rejection);
        await WriteDeadLetter!(DeadLetter.Of(RecordOrigin.Of(record), converted), rejection);
        return null;
    }

    /// <summary>Reports a topic as active, and creates it if it is missing.</summary>
    public async ValueTask UseTopicAsync(string topic, CancellationToken cancellationToken)
    {
        uses(topic);
        if (!_existingTopics.Contains(topic))
            await setup.Topics.EnsureAsync(topic, cancellationToken);
        _existingTopics.Add(topic);
        _reportedTopics.Add(topic);
    }

    /// <summary>Reports each topic again with its next record, because the list of active topics may have been reset.</summary>
    public void ReportTopicsAgain() => _reportedTopics.Clear();

    /// <summary>Reports a record that <c>errors.tolerance</c> skipped to the journal and the log. Thread-safe.</summary>
    public void ReportSkipped(RecordOrigin record, RecordFailure failure)
    {
        Journal?.OnDropped(record.Offset, failure.Error);
        skipped.Add(record.ToString(), failure);
    }

    // The schema of parsed JSON comes from the input, so one sender can contradict the registered schema.
    public bool IsToleratedDefect(Exception error) =>
        setup.ToleratesDefects && _progress.Polled.IsParsedJson && Step.Stage == ErrorStage.ValueConverter && error is DataException;

    public string DescribeRecord() => RecordOrigin.Of(_progress.Polled).ToString();

    public async ValueTask<ProducerRecord<byte[]?, byte[]?>?> ResumeAsync(CancellationToken cancellationToken)
    {
        if (_progress.Polled.Defect is { } defect)
        {
            Step.Begin(ErrorStage.TaskPoll, typeof(SourceTask).FullName!);
            throw new DataException(defect);
        }

        if (!_pipeline.Transforms.IsEmpty)
            lock (truncations.TransformGate)
                _pipeline.Transforms.Resume(ref _progress.Record, ref _progress.NextTransform, Step);
        if (_progress.Record is not { } record)
            return null;
        Step.Begin(ErrorStage.HeaderConverter, _headerConverterName);
        if (record.Headers.Count > 0)
            _progress.Headers ??= HeadersOf(record);
        if (!_progress.HasKey)
        {
            Step.Begin(ErrorStage.KeyConverter, _keyConverterName);
            _progress.Key = await _pipeline.KeyConverter.FromConnectDataAsync(record.Topic, record.Headers, record.KeySchema, record.Key, cancellationToken);
            _progress.HasKey = true;
        }

        Step.Begin(ErrorStage.ValueConverter, _valueConverterName);
        if (_progress.Polled.IsParsedJson && record.Value is { } parsed and not byte[] && _pipeline.ValueFormat is ValueFormat.Text or ValueFormat.Bytes)
        {
            var text = parsed as string ?? ValueJson.Of(parsed, record.ValueSchema);
            record = record with { ValueSchema = null, Value = _pipeline.ValueFormat == ValueFormat.Text ? text : Encoding.UTF8.GetBytes(text) };
        }

        var value = await _pipeline.ValueConverter.FromConnectDataAsync(record.Topic, record.Headers, record.ValueSchema, record.Value, cancellationToken);
        return new ProducerRecord<byte[]?, byte[]?>(record.Topic, _progress.Key, value)
        {
            Partition = record.Partition,
            Timestamp = record.Timestamp,
            Headers = _progress.Headers,
        };
    }

    private async Task SkipAsync(SourceRecord polled, ConnectRecord content, RecordFailure failure)
    {
        ReportSkipped(RecordOrigin.Of(polled), failure);
        if (WriteDeadLetter is not null)
            await WriteDeadLetter(DeadLetter.Of(RecordOrigin.Of(polled), content), failure);
        else
            records.Discard();
    }

    // A source may give all records the same headers. Other header converters may depend on the topic, and values other than strings may change.
    private IReadOnlyList<RecordHeader> HeadersOf(ConnectRecord record)
    {
        if (_constantHeaders is var (original, converted) && original == record.Headers)
            return _encodedHeaders ??= new EncodedHeaders(converted);
        var headers = _pipeline.HeadersOf(record);
        if (_pipeline.HeaderConverter is SimpleHeaderConverter && record.Headers.All(header => header.Value is string))
            (_constantHeaders, _encodedHeaders) = ((record.Headers, headers), null);
        return headers;
    }

    /// <summary>The current record and the results of its completed steps.</summary>
    private struct Progress
    {
        public SourceRecord Polled;
        public ConnectRecord? Record;
        public int NextTransform;
        public IReadOnlyList<RecordHeader>? Headers;
        public bool HasKey;
        public byte[]? Key;
    }
}
