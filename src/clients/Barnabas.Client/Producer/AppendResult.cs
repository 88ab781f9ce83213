namespace Barnabas.Client.Producer;

/// <summary>The result of appending a record.</summary>
/// <param name="IsNewBatch">Whether a new batch was created.</param>
/// <param name="CompletedBatch">Whether a batch became full.</param>
internal readonly record struct AppendResult(bool IsNewBatch, bool CompletedBatch);
