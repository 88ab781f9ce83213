using Amazon.Runtime;
using Amazon.Runtime.Internal;
using Amazon.S3;
using Amazon.S3.Model;

namespace Barnabas.ObjectStores.S3;

/// <summary>
/// An S3 client that signs the checksum header of an upload instead of its content. Otherwise the SDK would block a thread while it computes the SHA-256 of a
/// whole segment. <see cref="PutObjectRequest.DisablePayloadSigning"/> has the same effect, but only over HTTPS.
/// </summary>
internal sealed class UnsignedPayloadClient(AWSCredentials credentials, AmazonS3Config config) : AmazonS3Client(credentials, config)
{
    protected override void CustomizeRuntimePipeline(RuntimePipeline pipeline)
    {
        base.CustomizeRuntimePipeline(pipeline);
        pipeline.AddHandlerAfter<Marshaller>(new UnsignedPayloadHandler());
    }

    private sealed class UnsignedPayloadHandler : PipelineHandler
    {
        public override Task<T> InvokeAsync<T>(IExecutionContext executionContext)
        {
            if (executionContext.RequestContext.OriginalRequest is PutObjectRequest or UploadPartRequest)
                executionContext.RequestContext.Request.PrecomputedContentSha256 = "UNSIGNED-PAYLOAD";
            return base.InvokeAsync<T>(executionContext);
        }
    }
}
