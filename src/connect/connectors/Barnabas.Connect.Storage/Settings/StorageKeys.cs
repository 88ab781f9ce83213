using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.PlainJson;
using static Barnabas.Configuration.ConfigType;
using static Barnabas.Configuration.Validation.ConfigValidators;

namespace Barnabas.Connect.Storage.Settings;

/// <summary>The Confluent connector (S3 or HDFS) whose keys, defaults and file names apply.</summary>
internal enum SinkFlavor
{
    S3,
    Hdfs,
}

/// <summary>The configuration keys of the storage sinks.</summary>
internal static class StorageKeys
{
    private const ConfigType Text = ConfigType.String;
    private const ConfigType Flag = ConfigType.Boolean;

    private static readonly ConfigDef S3 = Common()
        .Add("format.class", Text, ConnectKey.Required, "The file format: JsonFormat, AvroFormat, ParquetFormat, ByteArrayFormat or StringFormat.")
        .Add("behavior.on.null.values", Text, "fail", "Whether a tombstone is a bad record or is skipped.", OneOfIgnoringCase("fail", "ignore"))
        .Add("s3.bucket.name", Text, null, "The bucket. Required unless store.url is a file URL.")
        .Add("s3.region", Text, "us-west-2", "The region of the bucket.", NonEmptyText)
        .Add("s3.part.retries", Int, "3", "How many times the S3 client retries a request before the status shows the failure.", AtLeast("0"))
        .Add("s3.path.style.access.enabled", Flag, "true", "Whether the bucket is in the URL's path instead of its host name.")
        .Add("s3.send.digest", Flag, "true", "Whether uploads have a Content-MD5 header, which a bucket with Object Lock requires.")
        .Add("s3.compression.type", Text, "none", "The compression of JSON, text and byte array files.", OneOfIgnoringCase("none", "gzip"))
        .Add("s3.compression.level", Int, "-1", "The gzip level; -1 for the default.", Between("-1", "9"))
        .Add("s3.ssea.name", Text, "", "The server-side encryption algorithm.", OneOf("", "AES256", "aws:kms"))
        .Add("s3.sse.kms.key.id", Text, "", "The KMS key for aws:kms.")
        .Add("s3.acl.canned", Text, null, "The canned ACL of the objects, such as bucket-owner-full-control.")
        .Add("aws.access.key.id", Text, "", "The access key. If unset, the AWS SDK's default credential chain is used.")
        .Add("aws.secret.access.key", Password, "", "The secret key.")
        .Add("s3.credentials.provider.class", Text, null, "Confluent's AwsAssumeRoleCredentialsProvider to assume a role. Defaults to the AWS SDK's chain.")
        .Add("s3.credentials.provider.sts.role.arn", Text, null, "The role that AwsAssumeRoleCredentialsProvider assumes.")
        .Add("s3.credentials.provider.sts.role.session.name", Text, "barnabas", "The name of the role's session.")
        .Add("s3.credentials.provider.sts.role.external.id", Text, null, "The external ID that the role requires.");

    private static readonly ConfigDef Hdfs = Common()
        .Add("format.class", Text, "io.confluent.connect.hdfs.avro.AvroFormat", "The file format: AvroFormat, ParquetFormat, JsonFormat or StringFormat.")
        .Add("behavior.on.null.values", Text, "ignore", "Whether a tombstone is a bad record or is skipped.", OneOfIgnoringCase("fail", "ignore"))
        .Add("hdfs.url", Text, null, "An hdfs, webhdfs, swebhdfs or file URL. Used if store.url is unset.")
        .Add("hdfs.http.port", Int, "9870", "The NameNode's HTTP port, which replaces the RPC port of an hdfs URL.", Between("1", "65535"))
        .Add("hadoop.conf.dir", Text, null, "The directory of core-site.xml and hdfs-site.xml, which define name services and HTTP addresses.")
        .Add("hdfs.user", Text, null, "The HDFS user. Defaults to HADOOP_USER_NAME, or else the worker's operating system user.")
        .Add("logs.dir", Text, "logs", "The directory of the original connector's write-ahead logs, which are read when a partition is taken over.");

    public static ConfigDef Of(SinkFlavor flavor) => flavor == SinkFlavor.S3 ? S3 : Hdfs;

    private static ConfigDef Common() =>
        PlainJsonOptions
            .Define(new ConfigDef())
            .Add("store.url", Text, null, "The address of the store, or file:///path for a directory on the worker.")
            .Add("topics.dir", Text, "topics", "The directory that contains the topics' directories.")
            .Add("flush.size", Int, ConnectKey.Required, "The number of records of a Kafka partition after which its files are committed.", AtLeast("1"))
            .Add("rotate.interval.ms", Long, "-1", "The time span of a file, by timestamp.extractor. A partition that is idle for this long is also committed.")
            .Add(
                "rotate.schedule.interval.ms",
                Long,
                "-1",
                "Commits files at multiples of this interval after midnight in timezone. If it is unset, and rotate.interval.ms is disabled, "
                    + "files are committed an hour after their first record."
            )
            .Add("retry.backoff.ms", Long, "5000", "The delay before a failed store operation is retried.", Between("0", "86400000"))
            .Add("file.delim", Text, "+", "The separator between the topic, the partition and the offsets in a file name.", NonEmptyText)
            .Add("filename.offset.zero.pad.width", Int, "10", "The minimum number of digits of an offset in a file name.", Between("0", "40"))
            .Add("partitioner.class", Text, "io.confluent.connect.storage.partitioner.DefaultPartitioner", "Chooses the directory of a record.", NonEmptyText)
            .Add("partition.field.name", List, "", "The fields of FieldPartitioner.")
            .Add("partition.duration.ms", Long, "-1", "The time span of a directory of TimeBasedPartitioner.")
            .Add("path.format", Text, "", "The Joda-Time pattern of TimeBasedPartitioner's directories.")
            .Add("locale", Text, "", "The locale of path.format. Names of months and days need an English one.")
            .Add("timezone", Text, "", "The time zone of directories and scheduled rotation. Defaults to UTC.")
            .Add("timestamp.extractor", Text, "Wallclock", "The time of a record: Wallclock, Record or RecordField.", NonEmptyText)
            .Add("timestamp.field", Text, "timestamp", "The field that RecordField reads.", NonEmptyText)
            .Add("timestamp.field.unit", Text, "ms", "The unit of a numeric timestamp.field. If unset, epoch.time.unit applies.", OneOf("ms", "s"))
            .Add("schema.compatibility", Text, "NONE", "How schema versions are projected.", OneOfIgnoringCase("NONE", "BACKWARD", "FORWARD", "FULL"))
            .Add("value.schema", Text, null, "The schema of schemaless values in Parquet and Avro, in JsonConverter's notation. Inferred if unset.")
            .Add("parquet.codec", Text, "snappy", "The compression of Parquet files.", OneOfIgnoringCase("none", "uncompressed", "snappy", "gzip", "zstd"))
            .Add(
                "parquet.all.time.types",
                Flag,
                null,
                "Whether a new dataset stores times of day and nanosecond timestamps as times instead of integers. "
                    + "Defaults to true without Hive integration."
            )
            .Add("avro.codec", Text, "null", "The compression of Avro files.", OneOf("null", "deflate", "snappy"))
            .Add("json.decimal.format", Text, "NUMERIC", "The notation of decimals in JSON files.", OneOfIgnoringCase("BASE64", "NUMERIC"))
            .Add("format.bytearray.extension", Text, ".bin", "The file extension of ByteArrayFormat.")
            .Add("format.bytearray.separator", Text, null, "The text after each value of ByteArrayFormat, with Java's escapes. Defaults to a line feed.")
            .Add("hive.integration", Flag, "false", "Whether to maintain an external Hive table for each topic.")
            .Add("hive.metastore.uris", List, "", "The Hive Metastore's addresses, such as thrift://metastore:9083.")
            .Add("hive.conf.dir", Text, null, "The directory of hive-site.xml, which is read if hive.metastore.uris is unset.")
            .Add("hive.database", Text, "default", "The database of the tables, which must exist.", NonEmptyText)
            .Add("hive.table.name", Text, "${topic}", "The table name, in which ${topic} is replaced with the topic.", NonEmptyText)
            .Add(
                "buffer.memory.bytes",
                Long,
                "33554432",
                "The memory for a task's open files; the rest is spilled. A small worker lowers the default.",
                AtLeast("1024")
            )
            .Add("buffer.spill.dir", Text, null, "The local directory for spilled records. Defaults to the system's temporary directory.");

    private static ConfigDef Add(this ConfigDef keys, string name, ConfigType type, string? standard, string documentation, ConfigValidator? valid = null) =>
        keys.Define(
            new(name, type)
            {
                Default = standard,
                Documentation = documentation,
                Validator = valid,
            }
        );
}
