using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Connect.MongoDb.Documents;
using MongoDB.Bson;

namespace Barnabas.Connect.MongoDb.Source;

/// <summary>
/// The oplog position in a resume token. Tokens are hexadecimal, start with a type byte, the time, their version and their kind, and sort in the order of
/// their events. The token of a split event's fragment ends with the fragment's number.
/// </summary>
/// <param name="Data">The token's text without a fragment number, because an event can be split differently when it is read again.</param>
/// <param name="Time">The cluster time, which all events of a transaction share.</param>
/// <param name="IsFragment">Whether the token had a fragment number.</param>
internal sealed partial record OplogPosition(string Data, BsonTimestamp Time, bool IsFragment)
{
    private const string TimestampType = "82";
    private const string HighWaterMark = "29";
    private const int TimeDigits = 16;
    private const int VersionStart = 18;
    private const int VersionEnd = 22;

    /// <summary>Whether the token belongs to an event. Otherwise it is a high-water mark, which precedes the events of its time.</summary>
    public bool IsEvent => !Data.AsSpan(VersionEnd).StartsWith(HighWaterMark);

    [GeneratedRegex("(?<=00)(?:29|2B(?!00)..)(?=04$)")]
    private static partial Regex FragmentNumber { get; }

    // Follows the event's kind and its index in the transaction.
    [GeneratedRegex("(?<=^.{22}2C0100(?:29|2B..|2C.{4}|2D.{6}))6F")]
    private static partial Regex InvalidateFlag { get; }

    /// <summary>
    /// If this is the position of an invalidate event, returns the position of the drop or rename that caused it. Otherwise returns the same position.
    /// </summary>
    public OplogPosition WithoutInvalidate() => this with { Data = InvalidateFlag.Replace(Data, "6E") };

    /// <summary>Returns null if the token has an unknown format.</summary>
    public static OplogPosition? Of(BsonDocument? token)
    {
        if (
            token?.Field("_data") is not BsonString { Value: { Length: >= VersionEnd } text }
            || !text.StartsWith(TimestampType, StringComparison.Ordinal)
            || !long.TryParse(text.AsSpan(TimestampType.Length, TimeDigits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var time)
        )
        {
            return null;
        }

        var data = text.ToUpperInvariant();
        var whole = data[..VersionEnd] + FragmentNumber.Replace(data[VersionEnd..], "");
        return new OplogPosition(whole, new BsonTimestamp(time), IsFragment: whole.Length < data.Length);
    }

    /// <summary>Orders two positions. Returns null if they have the same time and different versions, which are not comparable.</summary>
    public int? Compare(OplogPosition other) =>
        Time != other.Time || Data[VersionStart..VersionEnd] == other.Data[VersionStart..VersionEnd] ? string.CompareOrdinal(Data, other.Data) : null;
}
