using Barnabas.Protocol.Records;

namespace Barnabas.Cli.Verbs.Diagnostics.DumpLog.Decoding;

/// <summary>Decodes a record's key and value to text. A null part is not printed.</summary>
internal interface IRecordDecoder
{
    (string? Key, string? Value) Decode(RecordView record);
}
