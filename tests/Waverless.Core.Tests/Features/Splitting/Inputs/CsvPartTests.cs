using Waverless.Apps;
using static Waverless.Splitting.Parts;

namespace Waverless.Splitting;

public sealed class CsvPartTests
{
    private static readonly string[] LineEnds = ["\n", "\r\n", "\r"];

    private static readonly FunctionSplit Csv = new() { ContentType = "text/csv", Size = 12 };

    [Theory]
    [InlineData(",", true)]
    [InlineData(";", true)]
    [InlineData("\t", false)]
    public async Task Each_part_has_the_header_and_whole_records_with_their_quoted_line_breaks(
        string separator,
        bool hasHeader
    )
    {
        var random = new Random(TestSeed.Value);
        var header = hasHeader ? $"id{separator}\"two\r\nlines\"" : null;
        for (var round = 0; round < 300; round++)
        {
            var records = RecordsOf(random, separator, ["\n", "\r\n", "\r"]);
            var text = string.Concat(
                from record in records.Prepend(header).OfType<string>()
                select record + LineEnds[random.Next(3)]
            );
            var split = new FunctionSplit
            {
                Size = random.Next(1, 400),
                ContentType = hasHeader ? "text/csv" : "text/csv; header=absent",
                Separator = separator,
            };

            var parts = await ReadAsync(round % 2 == 0 ? text : text.TrimEnd('\r', '\n'), split);

            AssertWhole(records, parts, hasHeader ? header + "\n" : "");
        }
    }

    [Theory]
    [InlineData(",")]
    [InlineData(";")]
    public async Task CSV_that_is_split_as_lines_is_cut_outside_quotes(string separator)
    {
        var random = new Random(TestSeed.Value);
        for (var round = 0; round < 200; round++)
        {
            var records = RecordsOf(random, separator, ["\n"]);
            var text = string.Concat(records.Select(record => record + "\n"));
            var longest = records.Max(record => record.Length + 1);

            var parts = await ReadAsync(text, new() { Size = longest + random.Next(100) });

            AssertWhole(records, parts, header: "");
        }
    }

    [Fact]
    public async Task An_open_quote_in_lines_does_not_enlarge_their_parts() =>
        Assert.Equal(
            ["a\n", "\"b\nc\n", "d\ne\n"],
            await ReadAsync("a\n\"b\nc\nd\ne\n", new() { Size = 5 })
        );

    [Theory]
    [InlineData("\uFEFFa,b\r\n1,2\r\n3,4", "a,b\n1,2\n|a,b\n3,4\n")]
    [InlineData("\n \na,b\n1,2\n", "a,b\n1,2\n")]
    [InlineData("sep=,\r\na,b\r\n1,2\r\n", "a,b\n1,2\n")]
    [InlineData("a,b\n", "")]
    [InlineData("", "")]
    public async Task The_header_is_the_first_record_with_content(string text, string parts) =>
        Assert.Equal(parts, string.Join('|', await ReadAsync(text, Csv with { Size = 9 })));

    [Theory]
    [InlineData(null, "text/csv", "a\n1\n|a\n2\n")]
    [InlineData(null, "TEXT/CSV; header=\"absent\";", "a\n1\n|2\n")]
    [InlineData("text/csv", "application/vnd.ms-excel", "a\n1\n|a\n2\n")]
    [InlineData("text/csv", "text/plain", "a\n1\n|a\n2\n")]
    [InlineData("text/plain", "text/csv", "a\n1\n|2\n")]
    public async Task The_declared_type_decides_and_else_the_stated_one(
        string? declared,
        string stated,
        string parts
    )
    {
        var split = new FunctionSplit { Size = 4, ContentType = declared };

        Assert.Equal(parts, string.Join('|', await ReadAsync("a\n1\n2\n", split, stated)));
    }

    [Theory]
    [InlineData(
        "a,b\r\n1,2\r\n3,\"x\r\n4,5\r\n",
        "has a quote in line 3 (byte 12) that is not closed"
    )]
    [InlineData("a,b\n1,\"x\n2,\"y\"\n3,4\n", "has a quote in line 2 (byte 6) that is not closed")]
    [InlineData("a,\"b\n1,2\n", "has a quote in line 1 (byte 2) that is not closed")]
    [InlineData("a;b\n1,5;2\n", "separates the fields of line 1 with ';'; expected ','")]
    [InlineData("sep=\t\na\tb\n", "separates the fields of line 1 with '\\t'")]
    public Task Malformed_CSV_is_refused_with_its_position(string text, string reason) =>
        AssertRefusedAsync(ReadAsync(text, Csv), reason);

    [Fact]
    public Task A_quote_that_stays_open_for_the_largest_part_is_refused() =>
        AssertRefusedAsync(
            ReadAsync("a\n\"" + new string('\n', FunctionSplit.SizeMax), Csv),
            "has a quote in line 2 (byte 2) that is not closed within"
        );

    [Theory]
    [InlineData("text/csv", "application/x-ndjson")]
    [InlineData("text/csv; header=present", "text/csv; header=absent")]
    public Task A_stated_type_that_contradicts_the_declaration_is_refused(
        string declared,
        string stated
    ) =>
        AssertRefusedAsync(
            ReadAsync("a\n", new() { ContentType = declared }, stated),
            $"has the content type '{stated}', but"
        );

    private static List<string> RecordsOf(Random random, string separator, string[] breaks)
    {
        string[] quoted = ["\"\"", separator, " ", "text", new('x', 61), .. breaks];
        return [.. Enumerable.Range(0, random.Next(1, 30)).Select(RecordOf)];

        string RecordOf(int id) =>
            $"{id}" + string.Concat(Enumerable.Range(0, random.Next(5)).Select(_ => FieldOf()));

        string FieldOf() =>
            random.Next(5) switch
            {
                0 => separator,
                1 => $"{separator}5\" disk",
                2 => $"{separator}{new string(' ', random.Next(70))}{Quoted()}",
                _ => separator + Quoted(),
            };

        string Quoted() => $"\"{string.Concat(random.GetItems(quoted, random.Next(6)))}\"";
    }

    private static void AssertWhole(List<string> records, List<string> parts, string header)
    {
        var left = new Queue<string>(records);
        foreach (var part in parts)
        {
            var expected = header;
            do
            {
                expected += left.Dequeue() + "\n";
            } while (expected.Length < part.Length);

            Assert.Equal(expected, part);
        }

        Assert.Empty(left);
    }
}
