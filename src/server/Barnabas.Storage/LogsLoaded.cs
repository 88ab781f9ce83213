namespace Barnabas.Storage;

/// <summary>The loading progress of a log directory.</summary>
/// <param name="Loaded">The number of logs loaded so far.</param>
/// <param name="All">The total number of logs in the directory.</param>
public readonly record struct LogsLoaded(int Loaded, int All);
