using System.Text;
using Waverless.Kv;

namespace Waverless.Splitting.Pairs;

public sealed class JsonPairsTests
{
    [Theory]
    [InlineData("""{"a": 1, "\u00e4\\": "x\ty"}""", "a\t1\nä\\\tx\ty\n")]
    [InlineData("[[1.0, [1,\n2]], [-0.0, null], [100, true]]", "1\t[1,2]\n0\tnull\n100\ttrue\n")]
    [InlineData("""[{"key": "a", "value": 1}, {"item1": "b", "item2": 2}]""", "a\t1\nb\t2\n")]
    [InlineData("""["a\t1", "b"]""", "a\t1\nb\n")]
    [InlineData("\"a\\t1\\n\"", "a\t1\n")]
    [InlineData("[]", "")]
    [InlineData("null", "")]
    public void Objects_and_arrays_become_lines(string json, string lines) =>
        Assert.Equal(lines, Encoding.UTF8.GetString(ToLines(json, keepsTypes: false)));

    [Theory]
    [InlineData("[1]")]
    [InlineData("[[1, 2, 3]]")]
    [InlineData("[[[1], 2]]")]
    [InlineData("""[{"word": "a", "count": 1}]""")]
    [InlineData("""["a\nb"]""")]
    public void An_array_of_other_elements_is_refused(string json) =>
        Assert.Throws<FormatException>(() => ToLines(json, keepsTypes: false));

    [Fact]
    public async Task Grouped_values_keep_their_JSON_and_those_of_text_are_strings()
    {
        var pairs = ToLines(
            """[["a\t", "1"], ["", {"n":null}], ["a\t", 12345678901234567890]]""",
            keepsTypes: true
        );
        using var lines = new MemoryStream([.. pairs, .. "b\t1\nb\n"u8]);

        using var share = await GroupedShare.ReadAsync(
            lines,
            new MemoryScratchFiles(),
            GroupedShare.MemoryBytesMax,
            TestContext.Current.CancellationToken
        );

        Assert.Equal(
            """{"":[{"n":null}],"a\t":["1",12345678901234567890],"b":["1",""]}""",
            Encoding.UTF8.GetString(JsonPairs.ToGroups(share))
        );
    }

    private static byte[] ToLines(string json, bool keepsTypes) =>
        JsonPairs.ToLines(Encoding.UTF8.GetBytes(json), keepsTypes)!;
}
