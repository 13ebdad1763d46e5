using System.Text;
using Waverless.Processes.Starting;

namespace Waverless.Processes;

public sealed class LineReaderTests
{
    [Fact]
    public async Task Input_is_split_into_lines_and_the_last_line_needs_no_line_break() =>
        Assert.Equal(["one", "", "zwölf", "last"], await ReadAsync("one\r\n\nzwölf\nlast"));

    [Fact]
    public async Task A_line_longer_than_LineBytesMax_is_split()
    {
        var lines = await ReadAsync(new string('x', (2 * LineReader.LineBytesMax) + 5) + "\ny");
        Assert.Equal(
            [LineReader.LineBytesMax, LineReader.LineBytesMax, 5, 1],
            lines.Select(line => line.Length)
        );
    }

    private static async Task<List<string>> ReadAsync(string text)
    {
        var lines = new List<string>();
        await LineReader.ReadAsync(new MemoryStream(Encoding.UTF8.GetBytes(text)), lines.Add);
        return lines;
    }
}
