using System.Text.Json;
using Barnabas.Client.Admin;
using Barnabas.Operations;
using Barnabas.Operations.Diagnostics;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Diagnostics.Explain;

/// <summary>Formats a diagnosis as text and JSON.</summary>
internal static class DiagnosisFormat
{
    public static string ToText(DiagnosisSnapshot snapshot, Diagnosis diagnosis)
    {
        var lines = diagnosis
            .Findings.Concat(diagnosis.Gaps)
            .OrderByDescending(one => one.Cause.IsUnread)
            .Select(one => $"{KindOf(one).ToUpperInvariant(), -9}{one.Problem}\n{"", -9}{one.Remedy}")
            .ToList();
        var subject = $"{snapshot.Kind.ToString().ToLowerInvariant()} {Explanation.Printable(snapshot.Name)}";
        if (diagnosis.Findings.Count == 0)
            lines.Add(diagnosis.Gaps.Count > 0 ? $"No cause was found for {subject}, but the evidence is incomplete." : $"No problem was found for {subject}.");
        if (diagnosis.Findings.Count == 0 && snapshot.Kind != SubjectKind.Connector && snapshot.Groups.Any(group => group.Last.Offsets.Count > 0))
            lines.Add("Offsets do not show whether a group skipped older records. By default, a new group starts at the end.");
        // Separate applications with default client IDs look like instances of one.
        var divided = snapshot.Groups.Where(group => group.Last.Members.Count(member => member.Assignment.Count > 0) > 1).ToList();
        if (snapshot.Kind != SubjectKind.Connector && divided.Count > 0)
            lines.Add(
                $"The members of {Explanation.Printable(Summaries.Of(divided.Select(group => group.Id)))} divide the partitions, so each receives only a part "
                    + $"of the records. For applications that each need every record, see {Procedures.SeparateGroups}"
            );
        if (!snapshot.IsObserved)
            lines.Add("Progress was not observed.");
        else if (snapshot.Topics.Sum(topic => topic.Produced) is > 0 and var produced && snapshot.Topics.All(topic => topic.IsComplete))
            lines.Add($"Up to {produced} records were written in {snapshot.Seconds} s.");
        if (snapshot.Traffic.Count > 0)
            lines.AddRange(["Busiest clients:", .. snapshot.Traffic.Select(Describe)]);
        if (snapshot is { Kind: SubjectKind.Topic, IsTrafficComplete: false })
            lines.Add("Some clients may be unidentified: a broker does not report them to this principal, or has too many.");
        return string.Join('\n', lines);
    }

    public static string ToJson(DiagnosisSnapshot snapshot, Diagnosis diagnosis) =>
        JsonText.Of(json =>
        {
            json.WriteStartObject();
            json.WriteString(snapshot.Kind.ToString().ToLowerInvariant(), snapshot.Name);
            json.WriteNumber("observedSeconds", snapshot.Seconds);
            json.WriteBoolean("complete", !diagnosis.Gaps.Any(gap => gap.Cause.IsUnread));
            Write(json, "findings", diagnosis.Findings);
            Write(json, "unknown", diagnosis.Gaps);
            json.WriteStartArray("offsets");
            foreach (var (partition, start, end, lastStable, committed) in diagnosis.Offsets)
            {
                json.WriteStartObject();
                json.WriteString("topic", partition.Topic);
                json.WriteNumber("partition", partition.Partition);
                json.WriteNumber("start", start);
                json.WriteNumber("end", end);
                json.WriteNumber("lastStable", lastStable);
                if (committed is { } offset)
                    json.WriteNumber("committed", offset);
                json.WriteEndObject();
            }
            json.WriteEndArray();
            if (snapshot.Kind == SubjectKind.Topic)
                Write(json, snapshot.Traffic);
            json.WriteEndObject();
        });

    // The bytes of unidentified producers may be unknown.
    private static string Describe(ClientTraffic traffic)
    {
        var (records, bytes) = ($"{traffic.RecordsPerSecond:N1} records/s", $"{traffic.BytesPerSecond:N0} bytes/s");
        var rate =
            !traffic.IsProducer ? bytes
            : traffic.Client is null ? records
            : $"{records}, {bytes}";
        return $"  {RoleOf(traffic)} {Explanation.Printable(traffic.Client?.ToString() ?? "unidentified")}: {rate}";
    }

    private static string RoleOf(ClientTraffic traffic) => traffic.IsProducer ? "producer" : "consumer";

    private static void Write(Utf8JsonWriter json, IEnumerable<ClientTraffic> clients)
    {
        json.WriteStartArray("clients");
        foreach (var traffic in clients)
        {
            json.WriteStartObject();
            json.WriteString("role", RoleOf(traffic));
            json.WriteString("clientId", traffic.Client?.ClientId);
            json.WriteString("principal", traffic.Client?.Principal);
            json.WriteString("address", traffic.Client?.Address);
            if (traffic.IsProducer)
                json.WriteNumber("recordsPerSecond", Math.Round(traffic.RecordsPerSecond, 1));
            if (traffic is not { IsProducer: true, Client: null })
                json.WriteNumber("bytesPerSecond", Math.Round(traffic.BytesPerSecond));
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    private static string KindOf(Explanation explanation) =>
        explanation.Cause.Kind switch
        {
            CauseKind.Fault => "fault",
            CauseKind.Note => "note",
            _ => "unknown",
        };

    private static void Write(Utf8JsonWriter json, string name, IEnumerable<Explanation> explanations)
    {
        json.WriteStartArray(name);
        foreach (var explanation in explanations)
        {
            json.WriteStartObject();
            json.WriteString("kind", KindOf(explanation));
            json.WriteString("code", explanation.Cause.Code);
            json.WriteString("problem", explanation.Problem);
            json.WriteString("remedy", explanation.Remedy);
            json.WriteStartObject("evidence");
            foreach (var (key, value) in explanation.Evidence)
            {
                if (value is long number)
                    json.WriteNumber(key, number);
                else
                    json.WriteString(key, (string)value);
            }
            json.WriteEndObject();
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}
