namespace Barnabas.Web.Rest;

/// <summary>Wraps a handler and adds the configured custom and CORS headers to its responses.</summary>
internal sealed class HeaderHandler(IHttpHandler inner, ResponseHeaders headers, CorsPolicy? origins, TimeProvider time) : IHttpHandler
{
    public HttpAnswer Refuse(HttpException error) => inner.Refuse(error);

    public async Task<HttpAnswer> AnswerAsync(HttpRequest request, CancellationToken stop)
    {
        var response = await inner.AnswerAsync(request, stop);
        headers.Apply(response, time.GetUtcNow());
        origins?.Apply(request, response);
        return response;
    }
}
