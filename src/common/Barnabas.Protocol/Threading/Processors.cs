namespace Barnabas.Protocol.Threading;

/// <summary>The processor count for sizing sharded data structures.</summary>
internal static class Processors
{
    /// <summary>The number of processors that this process may use. It is 1 in a simulation, so that a seed gives the same run on every machine.</summary>
    public static int Count => OneThread.Here is null ? Environment.ProcessorCount : 1;
}
