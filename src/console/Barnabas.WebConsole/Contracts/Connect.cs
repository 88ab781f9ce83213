using System.Text.Json;
using System.Text.Json.Serialization;

namespace Barnabas.WebConsole.Contracts;

/// <summary>A connector, as returned by Kafka Connect's REST API with <c>expand=info&amp;expand=status</c>.</summary>
/// <param name="Info">Its definition.</param>
/// <param name="Status">Its status.</param>
public sealed record Connector(ConnectorInfo Info, ConnectorStatus Status);

/// <summary>The name, configuration and type of a connector.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Config">Its configuration.</param>
/// <param name="Type">source or sink.</param>
public sealed record ConnectorInfo(string Name, IReadOnlyDictionary<string, string?> Config, string? Type);

/// <summary>A request to create a connector, which fails if the name is in use.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Config">Its configuration.</param>
public sealed record NewConnector(string Name, IReadOnlyDictionary<string, string?> Config);

/// <summary>The status of a connector and its tasks.</summary>
/// <param name="Connector">The status of the connector instance.</param>
/// <param name="Tasks">Its tasks.</param>
public sealed record ConnectorStatus(WorkStatus Connector, IReadOnlyList<WorkStatus> Tasks);

/// <summary>The status of a connector instance or a task.</summary>
/// <param name="Id">The task's number; 0 for the connector.</param>
/// <param name="State">RUNNING, PAUSED, FAILED, ...</param>
/// <param name="WorkerId">The worker that runs it.</param>
/// <param name="Trace">The stack trace if it has failed, a warning if it is running, or null.</param>
public sealed record WorkStatus(int Id, string State, [property: JsonPropertyName("worker_id")] string? WorkerId, string? Trace)
{
    /// <summary>The reason why a running instance is blocked, or null. Only Barnabas workers report it.</summary>
    [JsonPropertyName("waits_for")]
    public string? WaitsFor { get; init; }

    /// <summary>The time when it became blocked, in ISO 8601 format.</summary>
    [JsonPropertyName("waits_since")]
    public string? WaitsSince { get; init; }

    /// <summary>The record counts of a task, or null. Only Barnabas workers report them.</summary>
    public RecordCounts? Records { get; init; }

    /// <summary>The connector's lost records, or a task's part of them; null if none are reported.</summary>
    public LostRecords? Lost { get; init; }

    /// <summary>The message of the root cause in the stack trace.</summary>
    public string? Reason
    {
        get
        {
            if (Trace is null)
                return null;
            var lines = Trace.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            var line = lines.LastOrDefault(line => line.StartsWith("Caused by: ", StringComparison.Ordinal)) ?? lines.FirstOrDefault() ?? "";
            if (line.StartsWith("Caused by: ", StringComparison.Ordinal))
                line = line["Caused by: ".Length..];
            // Omit the exception class name, which is still in the trace.
            return line.IndexOf(": ", StringComparison.Ordinal) is > 0 and var at && !line.AsSpan(0, at).Contains(' ') ? line[(at + 2)..] : line;
        }
    }
}

/// <summary>The outcomes of the records that a task has read since it started.</summary>
/// <param name="Read">The sum of the other counts.</param>
/// <param name="Delivered">The records that the destination has stored.</param>
/// <param name="Filtered">The records that a transform has dropped.</param>
/// <param name="DeadLettered">The records in the dead letter topic.</param>
/// <param name="Skipped">The records that were discarded or ignored.</param>
/// <param name="Buffered">The records that have no outcome yet.</param>
public sealed record RecordCounts(
    long Read,
    long Delivered,
    long Filtered,
    [property: JsonPropertyName("dead_lettered")] long DeadLettered,
    long Skipped,
    long Buffered
)
{
    /// <summary>The reason for the latest skipped or dead-lettered record, or null.</summary>
    [JsonPropertyName("last_skip_reason")]
    public string? LastSkipReason { get; init; }

    /// <summary>The time of that record's failure, in ISO 8601 format.</summary>
    [JsonPropertyName("last_skip_at")]
    public string? LastSkipAt { get; init; }

    /// <summary>The event that the buffered records wait for, or null.</summary>
    [JsonPropertyName("buffer_waits_for")]
    public string? BufferWaitsFor { get; init; }
}

/// <summary>The records that were neither delivered nor dead-lettered. The count survives restarts.</summary>
/// <param name="Count">Their number.</param>
/// <param name="LastReason">The latest cause.</param>
/// <param name="LastAt">The time of that cause, in ISO 8601 format.</param>
public sealed record LostRecords(
    long Count,
    [property: JsonPropertyName("last_reason")] string LastReason,
    [property: JsonPropertyName("last_at")] string LastAt
);

/// <summary>An installed connector plugin.</summary>
/// <param name="Class">Its class.</param>
/// <param name="Type">source or sink.</param>
/// <param name="Version">Its version.</param>
public sealed record ConnectorPlugin(string Class, string Type, string? Version);

/// <summary>The result of validating a connector configuration.</summary>
/// <param name="ErrorCount">How many errors it has.</param>
/// <param name="Configs">Its fields.</param>
public sealed record ConnectorValidation([property: JsonPropertyName("error_count")] int ErrorCount, IReadOnlyList<ConnectorField> Configs);

/// <summary>A field of a connector's configuration.</summary>
/// <param name="Definition">The field's definition.</param>
/// <param name="Value">The field's value and validation result.</param>
public sealed record ConnectorField(FieldDefinition Definition, FieldValue Value);

/// <summary>The definition of a connector configuration field.</summary>
public sealed record FieldDefinition
{
    /// <summary>The configuration key.</summary>
    public required string Name { get; init; }

    /// <summary>STRING, INT, PASSWORD, ...</summary>
    public string? Type { get; init; }

    /// <summary>Whether the field is required.</summary>
    public bool Required { get; init; }

    /// <summary>The default value.</summary>
    [JsonPropertyName("default_value")]
    public string? DefaultValue { get; init; }

    /// <summary>HIGH, MEDIUM or LOW.</summary>
    public string? Importance { get; init; }

    /// <summary>The description of the field.</summary>
    public string? Documentation { get; init; }

    /// <summary>The group that the field is displayed in.</summary>
    public string? Group { get; init; }

    /// <summary>The display name.</summary>
    [JsonPropertyName("display_name")]
    public string? DisplayName { get; init; }
}

/// <summary>The value and validation result of a field.</summary>
public sealed record FieldValue
{
    /// <summary>The value.</summary>
    public string? Value { get; init; }

    /// <summary>The recommended values.</summary>
    [JsonPropertyName("recommended_values")]
    public IReadOnlyList<string?>? RecommendedValues { get; init; }

    /// <summary>The validation errors.</summary>
    public IReadOnlyList<string>? Errors { get; init; }

    /// <summary>Whether the field is relevant, given the other values.</summary>
    public bool Visible { get; init; } = true;
}

/// <summary>The committed offsets of a connector.</summary>
/// <param name="Offsets">The offset of each partition.</param>
public sealed record ConnectorOffsets(IReadOnlyList<ConnectorOffset> Offsets);

/// <summary>The committed offset of a connector for one source or topic partition.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Offset">The offset.</param>
public sealed record ConnectorOffset(JsonElement Partition, JsonElement Offset);

/// <summary>An error response from Kafka Connect.</summary>
/// <param name="Message">The error message.</param>
public sealed record ConnectError(string? Message);
