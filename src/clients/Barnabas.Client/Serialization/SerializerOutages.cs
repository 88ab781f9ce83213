namespace Barnabas.Client.Serialization;

/// <summary>
/// Identifies failures of a serializer or deserializer that valid records suffer too, because its schema registry is unavailable. The code that observes the
/// cause marks the exception. Every component that can skip, dead-letter or release a record checks the mark first, at whatever stage the exception surfaces.
/// </summary>
internal static class SerializerOutages
{
    // A mark instead of an exception type, because applications catch the existing types, and a credentials callback throws its own.
    private const string Key = "Barnabas.SerializerOutage";

    private static readonly Lock Gate = new();

    public static T Mark<T>(T error)
        where T : Exception
    {
        // A callback can throw one cached exception to several threads.
        lock (Gate)
            error.Data[Key] = true;
        return error;
    }

    public static bool IsOutage(Exception error) =>
        error.Data.Contains(Key)
        || (error is AggregateException all ? all.InnerExceptions.Any(IsOutage) : error.InnerException is { } cause && IsOutage(cause));
}
