using Barnabas.Metadata.Image;

namespace Barnabas.Metadata.Controller;

/// <summary>The result of a controller operation: the records to write, and the response to send once they are committed.</summary>
/// <typeparam name="T">The response type.</typeparam>
/// <param name="Records">The records, in order; empty when nothing changes.</param>
/// <param name="Response">The response.</param>
internal sealed record ControllerResult<T>(IReadOnlyList<VersionedRecord> Records, T Response);

/// <summary>Factory methods for controller results.</summary>
internal static class ControllerResult
{
    internal static ControllerResult<T> Of<T>(IReadOnlyList<VersionedRecord> records, T response) => new(records, response);

    internal static ControllerResult<T> Of<T>(T response) => new([], response);
}
