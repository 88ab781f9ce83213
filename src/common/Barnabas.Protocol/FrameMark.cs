namespace Barnabas.Protocol;

/// <summary>The start position of a frame in a <see cref="MessageWriter"/>.</summary>
public readonly struct FrameMark
{
    internal FrameMark(int at, int start)
    {
        At = at;
        Start = start;
    }

    /// <summary>The offset of the length prefix in the writer's own buffer.</summary>
    internal int At { get; }

    /// <summary>The total bytes written, including splices, before the frame's content.</summary>
    internal int Start { get; }
}
