using System.Text.Json;

namespace Barnabas.Operations.Health;

/// <summary>Formats findings as text and JSON.</summary>
internal static class FindingFormat
{
    public static string ToText(Finding finding) => $"{LabelOf(finding), -10}{finding.Problem}\n{"", -10}{finding.Remedy}";

    public static void WriteFindings(this Utf8JsonWriter json, IEnumerable<Finding> findings)
    {
        json.WriteStartArray("findings");
        foreach (var finding in findings)
        {
            json.WriteStartObject();
            json.WriteString("severity", finding.Severity.ToString().ToLowerInvariant());
            if (finding.IsUnknown)
                json.WriteBoolean("unknown", true);
            json.WriteString("code", finding.Code);
            json.WriteString("problem", finding.Problem);
            json.WriteString("remedy", finding.Remedy);
            json.WriteIds("nodes", finding.Nodes);
            json.WriteStartArray("partitions");
            foreach (var partition in finding.Partitions)
                json.WriteStringValue(partition.ToString());
            json.WriteEndArray();
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    public static void WriteIds(this Utf8JsonWriter json, string name, IEnumerable<int> ids)
    {
        json.WriteStartArray(name);
        foreach (var id in ids)
            json.WriteNumberValue(id);
        json.WriteEndArray();
    }

    private static string LabelOf(Finding finding) => finding.IsUnknown ? "UNKNOWN" : finding.Severity.ToString().ToUpperInvariant();
}
