using Barnabas.Client.Memory;
using Barnabas.Web;

namespace Barnabas.Registry.Rest;

/// <summary>Limits the requests of one server, which also count as claims on the memory budget of its process. Thread-safe.</summary>
internal sealed class RequestBudget(MemoryBudget process, long limit) : ByteBudget(limit)
{
    private static readonly TimeSpan ParsingTimeout = TimeSpan.FromSeconds(5);

    public override long Limit => Math.Min(base.Limit, process.MaxClaimedBytes);

    /// <summary>Waits briefly for the memory that parsing a request needs, in addition to its body.</summary>
    /// <exception cref="HttpException">The request could never fit (413), or does not fit now (429).</exception>
    public static async ValueTask<IDisposable> ClaimAsync(MemoryBudget process, long bytes, TimeProvider time)
    {
        // The remaining quarter is for the body.
        if (bytes > process.MaxClaimedBytes / 4 * 3)
            throw new HttpException(413, $"The request needs about {bytes >> 20} MiB to parse, which exceeds the memory budget. Raise the memory limit.");
        return await process.ClaimAsync(bytes, ParsingTimeout, time, CancellationToken.None) ?? throw new HttpException(429, ExhaustedMessage);
    }

    protected override bool Add(long bytes) => base.Add(bytes) & process.AddClaimed(bytes);
}
