using static Waverless.Scripts.CSharp.Compiling.CompilerFixture;

namespace Waverless.Scripts.CSharp.Compiling;

[Collection<SharedCompiler>]
public sealed class CompilerLimitTests(CompilerFixture compiler)
{
    [FullRunTheory]
    [InlineData("(", ")", 100_000, "nested more than 200 levels")]
    [InlineData("List<", ">", 20_000, "nested more than 200 levels")]
    [InlineData("F(x => ", ")", 11, "Lambdas are nested more than 10 levels")]
    [InlineData("", ".b", 2_500, "chains more than 2500 operations")]
    [InlineData("!", "", 10_000, "nested")]
    [InlineData("$\"{", "}\"", 50_000, "nested")]
    [InlineData(" ", "", CompilerLimits.SourceBytesMax, "but the limit is 524288")]
    public async Task Source_that_is_too_deep_or_too_long_is_rejected(
        string open,
        string close,
        int count,
        string expected
    )
    {
        var error = await compiler.RejectAsync(
            Method($"return {Repeat(open, count)}a{Repeat(close, count)};")
        );

        Assert.Contains(expected, error.Message);
    }

    [FullRunFact]
    public async Task Nesting_just_below_the_limit_compiles()
    {
        var compiled = await compiler.CompileAsync(
            Method($"{Repeat("if (a < 1) {", 197)}a++;{Repeat("}", 197)} return a;")
        );

        Assert.Single(compiled.Functions);
    }

    [FullRunFact]
    public async Task The_number_and_length_of_errors_are_limited()
    {
        var error = await compiler.RejectAsync(
            Method($"{Repeat("b", 2_000)}(); {Repeat("c();", 60)} return a;")
        );

        Assert.Equal(50, error.Diagnostics.Count);
        Assert.Equal(1_000, error.Diagnostics[0].Message.Length);
    }

    [FullRunFact]
    public async Task Exponential_overload_resolution_ends_at_the_time_limit()
    {
        var script = Method(
            $"int[] all = []; return {Repeat("all.Sum(x => ", 10)}missing{Repeat(")", 10)};"
        );

        var error = await compiler.RejectAsync(script, seconds: 1.2);

        Assert.StartsWith("app.cs: Compiling took longer than the limit of 0.3 s", error.Message);
    }

    [FullRunFact]
    public async Task A_constant_that_doubles_ends_at_the_memory_limit()
    {
        var error = await compiler.RejectAsync(Method($"{Doubling(16)} return s16;"));

        Assert.Contains("more memory than the limit of 256 MiB", error.Message);
    }

    [DeepRunFact]
    public async Task A_script_that_compiles_to_too_many_bytes_is_rejected()
    {
        var error = await compiler.RejectAsync(
            Method("return a;").WithFile("b.cs", $"class B {{ {Doubling(10)} }}")
        );

        Assert.Contains("larger than 16 MiB", error.Message);
    }

    private static string Doubling(int count) =>
        $"const string s0 = \"{Repeat("a", 4_200)}\";"
        + string.Concat(
            Enumerable.Range(0, count).Select(i => $"const string s{i + 1} = s{i} + s{i};")
        );

    private static string Repeat(string text, int count) =>
        string.Concat(Enumerable.Repeat(text, count));
}
