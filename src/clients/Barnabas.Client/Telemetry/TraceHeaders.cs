using System.Diagnostics;
using System.Text;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Telemetry;

/// <summary>
/// Propagates trace context from producer to consumer in record headers. Uses the process-wide propagator, which defaults to W3C <c>traceparent</c>.
/// </summary>
internal static class TraceHeaders
{
    /// <summary>Returns the headers with the activity's context, replacing any context that a forwarded record already has.</summary>
    public static IReadOnlyList<RecordHeader> With(IReadOnlyList<RecordHeader>? headers, Activity activity)
    {
        var all = headers is null ? [] : new List<RecordHeader>(headers);
        DistributedContextPropagator.Current.Inject(activity, all, static (carrier, name, value) =>
        {
            var list = (List<RecordHeader>)carrier!;
            list.RemoveAll(header => header.Key == name);
            list.Add(new RecordHeader(name, Encoding.UTF8.GetBytes(value)));
        });
        return all;
    }

    /// <summary>Extracts the producer's trace context, or returns the default if the headers have none.</summary>
    public static ActivityContext Read(IReadOnlyList<RecordHeader> headers)
    {
        if (headers.Count == 0)
            return default;
        DistributedContextPropagator.Current.ExtractTraceIdAndState(headers, Find, out var parent, out var state);
        return ActivityContext.TryParse(parent, state, isRemote: true, out var context) ? context : default;
    }

    public static void RestoreBaggage(IReadOnlyList<RecordHeader> headers, Activity activity)
    {
        if (headers.Count == 0)
            return;
        foreach (var (name, value) in DistributedContextPropagator.Current.ExtractBaggage(headers, Find) ?? [])
            activity.SetBaggage(name, value);
    }

    private static void Find(object? carrier, string name, out string? value, out IEnumerable<string>? values)
    {
        values = null;
        value = ((IReadOnlyList<RecordHeader>)carrier!).LastOrDefault(header => header.Key == name).Value is { } bytes
            ? Encoding.UTF8.GetString(bytes.Span)
            : null;
    }
}
