namespace Barnabas.Protocol;

/// <content>
/// Estimates the memory that a server builds from a request: the decoded objects, the objects derived from them, and a result for each element.
/// </content>
public ref partial struct MessageReader
{
    /// <summary>The estimate for a struct or a string in an array.</summary>
    internal const int ObjectElementBytes = 512;

    // A number is often a partition index, which gets a result object.
    private const int NumberElementBytes = 192;
    private const int TaggedFieldBytes = 128;

    // A string is decoded to UTF-16, and an error message may repeat it.
    private const int BytesPerStringByte = 4;

    // The record or error message for an element can repeat any string that precedes its array, such as the group ID or the topic name.
    private readonly void CountElements(int count, int bytesEach) => Meter?.Add(count * (bytesEach + (2L * _longestString)));

    private void CountString(int length)
    {
        if (Meter is not { } meter || length <= 0)
            return;
        _longestString = Math.Max(_longestString, length);
        meter.Add(length * BytesPerStringByte);
    }
}
