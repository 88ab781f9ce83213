using System.Text;
using Barnabas.Connect.Config;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Transforms;

namespace Barnabas.Connect.Testing.Conformance;

/// <summary>A transform that rejects or drops records by their IDs, so that the check can pass such records through any connector.</summary>
internal sealed class MarkedRecords : ITransformation
{
    public const string InvalidPrefix = "record-9";
    public const string FilteredPrefix = "record-8";

    public ConfigDef Config => new();

    public static bool IsInvalid(string id) => id.StartsWith(InvalidPrefix, StringComparison.Ordinal);

    public static bool IsMarked(string id) => IsInvalid(id) || id.StartsWith(FilteredPrefix, StringComparison.Ordinal);

    public void Configure(IReadOnlyDictionary<string, string> configs) { }

    public ConnectRecord? Apply(ConnectRecord record)
    {
        var text = record.Value is byte[] bytes ? Encoding.UTF8.GetString(bytes) : ValueText.Of(record.Value ?? "");
        if (text.Contains(InvalidPrefix, StringComparison.Ordinal))
            throw new DataException("The conformance check has marked the record as invalid.");
        return text.Contains(FilteredPrefix, StringComparison.Ordinal) ? null : record;
    }
}
