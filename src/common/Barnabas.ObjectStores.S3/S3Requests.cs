using Amazon.S3;
using Amazon.S3.Model;

namespace Barnabas.ObjectStores.S3;

/// <summary>Creates the requests that write objects, each with the configured encryption, ACL and storage class.</summary>
internal sealed class S3Requests(S3Options options)
{
    private const string ContentType = "application/octet-stream";

    private readonly ServerSideEncryptionMethod? _encryption = options.Encryption is { } name ? ServerSideEncryptionMethod.FindValue(name) : null;
    private readonly S3CannedACL? _acl = options.CannedAcl is { } name ? S3CannedACL.FindValue(name) : null;
    private readonly S3StorageClass? _storageClass = options.StorageClass is { } name ? S3StorageClass.FindValue(name) : null;

    public PutObjectRequest Put(string key, UploadStream content) =>
        new()
        {
            BucketName = options.Bucket,
            Key = key,
            InputStream = content,
            AutoCloseStream = false,
            UseChunkEncoding = false,
            DisableDefaultChecksumValidation = !options.SignsPayloads,
            ContentType = ContentType,
            ServerSideEncryptionMethod = _encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = options.KmsKey,
            CannedACL = _acl,
            StorageClass = _storageClass,
        };

    public InitiateMultipartUploadRequest Initiate(string key) =>
        new()
        {
            BucketName = options.Bucket,
            Key = key,
            ContentType = ContentType,
            ServerSideEncryptionMethod = _encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = options.KmsKey,
            CannedACL = _acl,
            StorageClass = _storageClass,
        };

    public UploadPartRequest Part(string key, string uploadId, int number, UploadStream content) =>
        new()
        {
            BucketName = options.Bucket,
            Key = key,
            UploadId = uploadId,
            PartNumber = number,
            PartSize = content.Length,
            InputStream = content,
            UseChunkEncoding = false,
            DisableDefaultChecksumValidation = !options.SignsPayloads,
        };

    public CopyObjectRequest Copy(string source, string target) =>
        new()
        {
            SourceBucket = options.Bucket,
            SourceKey = source,
            DestinationBucket = options.Bucket,
            DestinationKey = target,
            ServerSideEncryptionMethod = _encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = options.KmsKey,
            CannedACL = _acl,
            StorageClass = _storageClass,
        };
}
