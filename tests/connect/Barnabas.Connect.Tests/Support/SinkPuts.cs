using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;

namespace Barnabas.Connect.Tests.Support;

/// <summary>Calls a sink task that has no worker.</summary>
internal static class SinkPuts
{
    /// <summary>Puts a batch as the worker does: a retry omits the records that the task has acknowledged.</summary>
    public static async Task PutOrRetryAsync(this SinkTask task, SinkTaskContext context, IEnumerable<SinkRecord> batch)
    {
        (context.IsPutIncomplete, context.IsReadAheadRequested) = (false, false);
        await task.PutAsync([.. batch.Where(record => !context.IsAcknowledged(record))], TestContext.Current.CancellationToken);
        if (!context.IsPutIncomplete)
            context.EndPut([]);
    }
}
