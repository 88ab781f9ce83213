using System.Globalization;
using System.Text;
using System.Text.Json;
using Barnabas.Server;

namespace Barnabas.Cli.Framework;

/// <summary>Collects <c>--json</c> output: an array with one object per table row, keyed by column name. Printed only if the tool succeeds.</summary>
internal sealed class JsonListing
{
    private static readonly HashSet<string> Numbers = new(StringComparer.Ordinal)
    {
        "partition",
        "leaderEpoch",
        "currentOffset",
        "logEndOffset",
        "lag",
        "partitions",
        "currentEpoch",
        "targetEpoch",
        "groupEpoch",
        "targetAssignmentEpoch",
        "members",
        "startOffset",
        "memberEpoch",
        "assignmentEpoch",
        "coordinator",
        "coordinatorId",
        "coordinatorEpoch",
        "producerId",
        "producerEpoch",
        "latestCoordinatorEpoch",
        "lastSequence",
        "lastTimestamp",
        "durationMin",
        "transactionTimeoutMs",
        "currentTransactionStartTimeMs",
        "transactionDurationMs",
        "currentTransactionStartOffset",
        "nodeId",
        "lastFetchTimestamp",
        "lastCaughtUpTimestamp",
        "id",
        "port",
        "epoch",
        "offset",
        "leaderId",
        "highWatermark",
        "maxFollowerLag",
        "offsetLag",
        "topologyEpoch",
        "maxFollowerLagTimeMs",
    };

    private readonly List<string> _rows = [];

    /// <summary>Adds a row, deriving property names from the table header. Cells shown as <c>-</c> or None become null.</summary>
    public void Add(IReadOnlyList<string> header, IReadOnlyList<string> cells) =>
        Add(json =>
        {
            for (var at = 0; at < cells.Count; at++)
                WriteCell(json, NameOf(header[at]), cells[at]);
        });

    /// <summary>Adds a row whose members the caller writes.</summary>
    public void Add(Action<Utf8JsonWriter> writeMembers) =>
        _rows.Add(
            JsonText.Of(json =>
            {
                json.WriteStartObject();
                writeMembers(json);
                json.WriteEndObject();
            })
        );

    public void WriteTo(TextWriter output) => output.WriteLine($"[{string.Join(',', _rows)}]");

    private static void WriteCell(Utf8JsonWriter json, string name, string cell)
    {
        if (Numbers.Contains(name) && long.TryParse(cell, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
            json.WriteNumber(name, number);
        else
            json.WriteString(name, cell is "-" || cell is "None" && Numbers.Contains(name) ? null : cell);
    }

    /// <summary>
    /// Converts a column title to a JSON property name: LOG-END-OFFSET, #PARTITIONS and TransactionalId become logEndOffset, partitions and transactionalId.
    /// </summary>
    public static string NameOf(string title)
    {
        var isUpperCase = !title.Any(char.IsAsciiLetterLower);
        var name = new StringBuilder(title.Length);
        var begins = false;
        foreach (var letter in title)
        {
            if (!char.IsAsciiLetterOrDigit(letter))
            {
                // Omit a parenthesized column suffix from the property name.
                if (letter == '(' && isUpperCase)
                    break;
                begins = name.Length > 0;
                continue;
            }
            name.Append(
                begins ? char.ToUpperInvariant(letter)
                : isUpperCase || name.Length == 0 ? char.ToLowerInvariant(letter)
                : letter
            );
            begins = false;
        }
        return name.ToString();
    }
}
