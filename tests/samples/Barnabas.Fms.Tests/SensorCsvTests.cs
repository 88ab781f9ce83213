using System.Globalization;
using System.Text;
using Barnabas.Examples.Sensors;

namespace Barnabas.Fms.Tests;

/// <summary>Parsing of sensor CSV files saved by editors, loggers and spreadsheets.</summary>
public sealed class SensorCsvTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("timestamp,value\n2013-07-04 00:00:00,69.88\n2013-07-25 01:00:00,71.2")]
    [InlineData("2013-07-04 00:00:00,69.88\n2013-07-25 01:00:00,71.2")]
    [InlineData("\"timestamp\",\"value\"\r\n\"2013-07-04 00:00:00\",\"69.88\"\r\n\"2013-07-25 01:00:00\",\"71.2\"\r\n\r\n")]
    [InlineData("timestamp,value\n04/07/2013 00:00,69.88\n25/07/2013 01:00,71.2")]
    [InlineData("timestamp,value\n07/04/2013 00:00,69.88\n07/25/2013 01:00,71.2")]
    [InlineData("Zeit;Wert\n04.07.2013 00:00;69,88\n25.07.2013 01:00;71,2\n;\n")]
    [InlineData("sep=;\r\ntime 1;value\r\n2013-07-04 00:00:00 UTC;69,88\r\n2013-07-25 01:00:00 UTC;71,2\r\n")]
    [InlineData("timestamp\tsensor1\n2013-07-04T00:00:00Z\t69.88\n2013-07-25T03:00:00+02:00\t71.2")]
    [InlineData("timestamp,value\n2013-07-04 00:00:00,\"69,88\"\n\n2013-07-25 01:00:00,\"71,2\"")]
    public void Readings_do_not_depend_on_the_CSV_dialect_or_encoding(string text)
    {
        foreach (var encoding in (Encoding[])[new UTF8Encoding(false), Encoding.UTF8, Encoding.Unicode])
        {
            File.WriteAllText(_path, text, encoding);
            Assert.Equal(
                ["2013-07-04 00:00 69.88", "2013-07-25 01:00 71.2"],
                SensorCsv
                    .Read(_path)
                    .Select(row =>
                        row.Time.UtcDateTime.ToString("yyyy-MM-dd HH:mm ", CultureInfo.InvariantCulture) + row.Value.ToString(CultureInfo.InvariantCulture)
                    )
            );
        }
    }

    [Theory]
    [InlineData(
        "timestamp,value\n04/07/2013 00:00,69.88\n05/07/2013 01:00,71.22",
        "line 2: 04/07/2013 00:00 is ambiguous, and no line shows whether the month comes first; write 2013-MM-DD"
    )]
    [InlineData("timestamp,value\n2013-07-04 00:00:00,NaN", "line 2 is not timestamp,value: 2013-07-04 00:00:00,NaN")]
    [InlineData("2013-07-04 00:00:00,NaN", "line 1 is not timestamp,value: 2013-07-04 00:00:00,NaN")]
    [InlineData("timestamp,value\n2013-07-04 00:00:00,69,88", "line 2 is not timestamp,value: 2013-07-04 00:00:00,69,88")]
    [InlineData("timestamp;value\n2013-07-04 00:00:00;1.234,5", "line 2 is not timestamp,value: 2013-07-04 00:00:00;1.234,5")]
    [InlineData("timestamp,value\n04/07/13 00:00,69.88", "line 2 is not timestamp,value: 04/07/13 00:00,69.88")]
    public void An_ambiguous_or_invalid_row_is_rejected_with_its_line_number(string text, string reason)
    {
        File.WriteAllText(_path, text);
        Assert.Equal($"{_path}: {reason}", Assert.Throws<FormatException>(() => SensorCsv.Read(_path).ToList()).Message);
    }
}
