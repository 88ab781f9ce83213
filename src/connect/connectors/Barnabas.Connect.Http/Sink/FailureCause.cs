namespace Barnabas.Connect.Http.Sink;

/// <summary>The cause of a failed request, as far as its status shows it.</summary>
internal enum FailureCause
{
    /// <summary>The connection, the credentials or the server. No record is skipped.</summary>
    Endpoint,

    /// <summary>A record in the request.</summary>
    Record,

    /// <summary>Either the endpoint or a record, as with status 500. Only the responses to other records can show which is the cause.</summary>
    Unknown,
}
