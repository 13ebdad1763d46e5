namespace Waverless.Apps;

/// <summary>
/// Manifests with typical typing errors. The message contains the position and a suggested fix.
/// </summary>
public sealed class TypedManifestTests
{
    [Theory]
    [InlineData("fns:\n  f:\n    timer: */5 * * * *\n", 3, 12, "\"*/5 * * * *\"")]
    [InlineData("fns:\n  f:\n    timer: * * * * *  # each minute\n", 3, 12, "\"* * * * *\"")]
    [InlineData("fns:\n  f: {timer: * * * * *}\n", 2, 14, "\"* * * * *\"")]
    [InlineData("fns:\n  f:\n    affinity: {nodes: *}\n", 3, 23, "\"*\"")]
    [InlineData("fns:\n  f:\n    kvs:\n      @other/x: [get]\n", 4, 7, "\"@other/x\"")]
    [InlineData("fns:\n  f:\n    kvs: {orders_{}: [set]}\n", 3, 11, "\"orders_{}\"")]
    [InlineData("fns:\n  f:\n    kvs: {a: [get], log/{*}: [set]}\n", 3, 21, "\"log/{*}\"")]
    public void The_error_for_missing_quotes_suggests_the_quoted_text(
        string yaml,
        int line,
        int column,
        string fix
    )
    {
        var error = Assert.Single(Refuse(yaml).Errors);
        Assert.Equal((line, column), (error.Line, error.Column));
        Assert.Contains(fix, error.Expected, StringComparison.Ordinal);
    }

    [Fact]
    public void A_tab_in_the_indentation_is_reported_with_its_position()
    {
        var error = Assert.Single(
            Refuse("fns:\n  order:\n    rpc:\n  bill:\n    limits:\n\t  memory: 64MiB\n").Errors
        );
        Assert.Equal("app.yaml(6,1): The line is indented with a tab; expected spaces", $"{error}");
    }

    [Theory]
    [InlineData("fns:\n\u00A0 f:\n    rpc:\n", 2, 1)]
    [InlineData("fns:\n  f:\n    timer:\u00A030s\n    rpc:\n", 3, 11)]
    [InlineData("fns:\n  f:\n    kvs:\n      order_{}\u00A0: [get]\n", 4, 15)]
    public void A_no_break_space_is_reported_with_its_position(string yaml, int line, int column)
    {
        var errors = Refuse(yaml).Errors;
        Assert.Contains(
            errors,
            error =>
                (error.Line, error.Column) == (line, column)
                && error.Message.Contains("no-break space (U+00A0)", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("order_*", "order_{}")]
    [InlineData("order_<id>", "order_{}")]
    [InlineData("order_:id", "order_{}")]
    [InlineData("orders/:id/lines", "orders/{}/lines")]
    [InlineData("order_%s", "order_{}")]
    [InlineData("order_$id", "order_{}")]
    [InlineData("order_[id]", "order_{}")]
    [InlineData("log/**", "log/{*}")]
    [InlineData("order_{id}", "order_{}")]
    [InlineData("order_${id}", "order_{}")]
    [InlineData("\u201Corder_{}\u201D", "order_{}")]
    [InlineData("\u201Eorder_{}\u201C", "order_{}")]
    public void A_placeholder_of_another_tool_is_rejected(string pattern, string expected)
    {
        var error = Assert.Single(Refuse($"fns: {{f: {{kvs: {{'{pattern}': [get]}}}}}}").Errors);
        Assert.StartsWith(expected, error.Expected, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("order:count")]
    [InlineData("user:{}")]
    [InlineData("a_:{}")]
    [InlineData("50%")]
    [InlineData("100%sure")]
    [InlineData("log/{*}")]
    [InlineData("two words")]
    [InlineData("ann\u2019s_{}")]
    public void Other_special_characters_in_a_pattern_are_accepted_as_literals(string pattern)
    {
        var app = ManifestReader.Parse($"fns: {{f: {{kvs: {{'{pattern}': [get]}}}}}}", "a", "app");
        Assert.Equal(pattern, app[0].Functions[0].Kvs[0].Pattern.Text);
    }

    [Fact]
    public void A_restored_package_keeps_its_pattern_with_a_warning()
    {
        var zip = ZipBuilder.Package("fns: {f: {kvs: {'order_*': [get]}}}");
        Assert.Throws<ManifestException>(() => AppPackageReader.FromZip(zip, "app"));
        var package = AppPackageReader.FromZip(zip, "app", null, isRestored: true);
        Assert.Contains("order_{}", Assert.Single(package.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("H 9 * * *")]
    [InlineData("H/15 * * * *")]
    [InlineData("H(0-29) * * * *")]
    [InlineData("0 9 H * *")]
    public void A_cron_expression_with_a_hashed_H_field_is_rejected(string cron)
    {
        var error = Assert.Single(Refuse($"fns:\n  f:\n    timer: \"{cron}\"\n").Errors);
        Assert.Equal((3, 12), (error.Line, error.Column));
        Assert.Contains("'H'", error.Message, StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => FunctionTimer.ByCron(cron));
    }

    [Fact]
    public void Any_text_is_a_cron_expression_or_is_rejected()
    {
        const string Characters = "0123456789*/,-LW#?HRSUN() @";
        var random = new Random(7);
        for (var round = 0; round < 20_000; round++)
        {
            var fields = Enumerable
                .Range(0, 5)
                .Select(_ => new string(random.GetItems<char>(Characters, random.Next(1, 5))));
            var text = string.Join(' ', fields);
            Assert.Equal(
                CronSyntax.TryParse(text, out var cron, out var reason),
                cron is not null && reason is null
            );
        }
    }

    private static ManifestException Refuse(string yaml) =>
        Assert.Throws<ManifestException>(() => ManifestReader.Parse(yaml, "app.yaml", "app"));
}
