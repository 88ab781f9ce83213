using System.Text;
using Barnabas.Configuration.Brokers;

namespace Barnabas.Configuration.Tests;

/// <summary>Tests for file encodings and common mistakes in hand-edited files.</summary>
public sealed class EditedFileTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    public static TheoryData<string> Encodings() => ["utf-8", "utf-8 with a mark", "iso-8859-1", "utf-16", "utf-16BE", "utf-32"];

    [Theory]
    [MemberData(nameof(Encodings))]
    public void The_encoding_of_a_properties_file_is_detected(string encoding)
    {
        foreach (var end in (string[])["\n", "\r\n", "\r"])
        {
            var text = $"log.dirs=/data/año{end}# größer{end}password=geh\\{end}  eüm{end}";
            File.WriteAllBytes(
                _file,
                encoding switch
                {
                    "utf-8" => new UTF8Encoding(false).GetBytes(text),
                    "utf-8 with a mark" => [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(text)],
                    "iso-8859-1" => Encoding.Latin1.GetBytes(text),
                    _ => [.. Encoding.GetEncoding(encoding).GetPreamble(), .. Encoding.GetEncoding(encoding).GetBytes(text)],
                }
            );
            var read = PropertiesFile.Load(_file);
            Assert.Equal(["log.dirs", "password"], read.Keys);
            Assert.Equal(("/data/año", "geheüm"), (read["log.dirs"], read["password"]));
        }
    }

    [Fact]
    public void UTF_16_without_a_byte_order_mark_is_rejected()
    {
        File.WriteAllBytes(_file, new UnicodeEncoding(false, byteOrderMark: false).GetBytes("a=b"));
        Assert.Equal(
            $"{_file} is binary, or UTF-16 without a byte order mark: save it as UTF-8 and try again",
            Assert.Throws<ConfigException>(() => PropertiesFile.Load(_file)).Message
        );
    }

    [Theory]
    [InlineData("EFBBBF613DF1", "is not valid UTF-8")]
    [InlineData("FFFE61003D0000D8", "is not valid UTF-16")]
    [InlineData("FEFF0061003D00", "is not valid UTF-16BE")]
    [InlineData("23800A613D80", "line 2 (a): The value is neither UTF-8 nor ISO-8859-1")]
    public void An_undecodable_properties_file_is_rejected(string hex, string cause)
    {
        File.WriteAllBytes(_file, Convert.FromHexString(hex));
        Assert.Contains(cause, Assert.Throws<ConfigException>(() => PropertiesFile.Load(_file)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_a_properties_file_may_be_ISO_8859_1()
    {
        File.WriteAllText(_file, "año", Encoding.Latin1);
        Assert.StartsWith($"{_file} is not valid UTF-8", Assert.Throws<ConfigException>(() => TextInput.ReadFile(_file)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_malformed_escape_error_includes_the_file_and_line_but_not_the_value()
    {
        File.WriteAllText(_file, "a=b\n\nlog.dirs=C:\\users\\kafka\n");
        Assert.Equal(
            $"{_file}, line 3 (log.dirs): Malformed \\uxxxx encoding. A backslash is written as \\\\, or as / in paths.",
            Assert.Throws<ConfigException>(() => PropertiesFile.Load(_file)).Message
        );
        Assert.Equal(new PropertiesEntry("log.dirs", "C:\\userskafka", 3, IsMalformed: true), PropertiesFile.ReadLeniently(_file)[1]);
    }

    [Theory]
    [InlineData("log.dirs=datos # big disk", "log.dirs=datos # big disk: a trailing comment is part of the value")]
    [InlineData("log.dirs=\"/data/a\"", "log.dirs=\"/data/a\": quotes are part of the value")]
    [InlineData("log.dirs=/data/a,'/data/b'", "log.dirs='/data/b': quotes are part of the value")]
    [InlineData("log.dir=~/data", "log.dir=~/data: ~ and shell variables are not expanded")]
    [InlineData("log.dirs=/data/a\nmetadata.log.dir=$HOME/data", "metadata.log.dir=$HOME/data: ~ and shell variables are not expanded")]
    public void A_suspicious_log_directory_path_is_rejected_unless_already_formatted(string lines, string message)
    {
        var config = BrokerConfigTests.Create(lines);
        Assert.StartsWith(
            message + ", and this directory is not formatted.",
            Assert.Throws<ConfigException>(() => LogDirNames.Check(config, _ => false)).Message,
            StringComparison.Ordinal
        );
        LogDirNames.Check(config, _ => true);
    }

    [Fact]
    public void An_ordinary_log_directory_is_formatted() =>
        LogDirNames.Check(BrokerConfigTests.Create("log.dirs=/data/c#,/data/my disk,C:/data,data"), _ => false);

    [Theory]
    [InlineData("auto.create.topic.enable=false", "auto.create.topic.enable (did you mean auto.create.topics.enable?)")]
    [InlineData("\u00a0auto.create.topics.enable=false", "\\u00a0auto.create.topics.enable (did you mean auto.create.topics.enable?)")]
    [InlineData("Log_Dirs=/a", "Log_Dirs (did you mean log.dirs?)")]
    [InlineData("retention.ms=5", "retention.ms (did you mean log.retention.ms?)")]
    [InlineData(
        "listener.name.plaintext.ssl.client.auht=required",
        "listener.name.plaintext.ssl.client.auht (did you mean listener.name.plaintext.ssl.client.auth?)"
    )]
    [InlineData("listener.name.sls.ssl.client.auth=required", "listener.name.sls.ssl.client.auth (no such listener in listeners)")]
    [InlineData("something.of.nobody=1", "something.of.nobody")]
    [InlineData(
        "super.users=User:a\nzookeeper.connect=a\nport=1\nconfig.providers.file.class=a\nlistener.name.plaintext.my.plugin=1\n"
            + "plain.sasl.jaas.config=a\nlog.retention.ms=5\nListener.Name.Plaintext.ssl.client.auth=none",
        ""
    )]
    public void An_unknown_key_is_reported_with_the_closest_match(string lines, string description) =>
        Assert.Equal(description, UnknownBrokerKeys.Describe(BrokerConfigTests.Create(lines)));
}
