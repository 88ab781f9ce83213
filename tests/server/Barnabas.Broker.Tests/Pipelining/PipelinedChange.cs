using Barnabas.Protocol;

namespace Barnabas.Broker.Tests.Pipelining;

/// <summary>A mutating request, and a pipelined query whose response must reflect the change.</summary>
/// <param name="Api">The mutating API.</param>
/// <param name="What">The variant, if the API has several test cases.</param>
/// <param name="PrepareAsync">Sets up the required state and returns both requests.</param>
internal sealed record PipelinedChange(ApiKey Api, string What, Func<PipelineClient, Task<PipelinedPair>> PrepareAsync)
{
    public override string ToString() => What.Length == 0 ? Api.ToString() : $"{Api}, {What}";
}

/// <summary>The two requests, and a predicate that checks whether the query's response reflects the change.</summary>
internal sealed record PipelinedPair(IRequest Change, IRequest Question, Func<IResponse, bool> Shows)
{
    public static PipelinedPair Of<TResponse>(IRequest change, IRequest<TResponse> question, Func<TResponse, bool> shows)
        where TResponse : class, IResponse, new() => new(change, question, response => shows((TResponse)response));
}
