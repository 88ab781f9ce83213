using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.ErrorHandling;

/// <summary>
/// Returns the text of <see cref="Exception.ToString"/>, but formats each stack only once. That costs several times as much as the rest of a dead letter,
/// and bad records fail in few places. Thread-safe.
/// </summary>
internal sealed class ErrorTraces
{
    private const int MaxStacks = 100;

    private readonly ConcurrentDictionary<(Type Type, long Frames), string?> _stacks = [];

    public string Of(Exception error)
    {
        // These are the errors of converters and transforms. Other types can add details of their own.
        if (error is not (DataException or JsonException or FormatException or OverflowException or InvalidCastException))
            return error.ToString();
        var newLine = Environment.NewLine;
        var message = error.Message is { Length: > 0 } text ? ": " + text : "";
        var cause = error.InnerException is { } inner ? $"{newLine} ---> {Of(inner)}{newLine}   --- End of inner exception stack trace ---" : "";
        return StackOf(error) is { } stack ? $"{error.GetType()}{message}{cause}{newLine}{stack}" : $"{error.GetType()}{message}{cause}";
    }

    private string? StackOf(Exception error)
    {
        // Native code has the addresses, and JIT-compiled code only the offsets.
        var frames = 0L;
        foreach (var frame in new StackTrace(error, fNeedFileInfo: false).GetFrames())
            frames = (frames * 1_000_003) + HashCode.Combine(frame.GetNativeIP(), frame.GetNativeOffset(), frame.GetILOffset());
        if (_stacks.TryGetValue((error.GetType(), frames), out var known))
            return known;
        if (_stacks.Count >= MaxStacks)
            _stacks.Clear();
        return _stacks[(error.GetType(), frames)] = error.StackTrace;
    }
}
