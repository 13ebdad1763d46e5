using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Programs;

/// <summary>Attributes whose names Waverless shares with other libraries.</summary>
public sealed class MisplacedAttributeTests
{
    private const string Ef = "using Microsoft.EntityFrameworkCore; ";
    private const string Own = "using Waverless.Entities; ";
    private const string Row = "[Entity('r_{Id}')] public partial record R(int Id)";

    public static string[] Rules => ["WVL065", "WVL066", "WVL085"];

    [Theory]
    [InlineData("[Index('A', IsUnique = true)] public class C { public int A { get; set; } }")]
    [InlineData("public record C([property: Index] int A);")]
    [InlineData("[Index('A')] public partial record C(int A); [Serializable] partial record C;")]
    [InlineData(Own + "[Index('A')] public sealed record C(int A);")]
    [InlineData(Own + "record C([property: Index] int A);")]
    [InlineData(Own + "public interface C { [Index] int A { get; } }")]
    [InlineData(Row + "; record C([property: Index] int A) : R(1);")]
    public void An_index_outside_an_entity_is_an_error(string code) =>
        Assert.Matches(
            "^WVL065.*'C'.*using Microsoft.EntityFrameworkCore",
            Assert.Single(Library(code))
        );

    [Fact]
    public void A_program_has_no_base_classes_for_other_projects() =>
        Assert.StartsWith(
            "WVL065",
            Assert.Single(Program(Own + "[Index('A')] public record C(int A);"))
        );

    [Theory]
    [InlineData(Ef + "[Index(1)] " + Row + ";")]
    [InlineData(Ef + "[Index(1)] public record B; " + Row + " : B;")]
    public void An_index_of_EF_Core_on_an_entity_is_an_error(string code) =>
        Assert.Matches("^WVL066.*'R'.*Waverless.Entities.Index", Assert.Single(Library(code)));

    [Theory]
    [InlineData("class C { [Retry] public void F() { } void G() => F(); }")]
    [InlineData("class C { [Batch(1, 1)] public void F() { } }")]
    [InlineData("interface C { [Limit('a')] void F(); }")]
    [InlineData("public class C { [Debounce(1, 2)] private void F() { } }")]
    public void An_imported_setting_of_a_method_that_no_host_runs_is_an_error(string code) =>
        Assert.Matches("^WVL085.*'F'.*using directive", Assert.Single(Library(code)));

    [Fact]
    public void The_public_methods_of_programs_and_tests_are_checked_too()
    {
        const string Code = "public class C { [Retry] public void F() { } }";

        Assert.StartsWith("WVL085", Assert.Single(Program(Code)));
        Assert.StartsWith(
            "WVL085",
            Assert.Single(new UserProgram(Code) { IsTest = true }.Problems)
        );
    }

    [Theory]
    [InlineData("class C { [Timer('1s')] public void F() { } }", "WVL002")]
    [InlineData("class C { [Function] public void F() { } }", "WVL002")]
    [InlineData("class C { [Tool] public void F() { } }", "WVL002")]
    [InlineData("[Functions('a')] class C { [Retry] public void F() { } }", "WVL006")]
    [InlineData("class C { [Inject] public int A { get; set; } }", "CS0592")]
    [InlineData(Row + " { [Index] private int A => Id; }", "WVL019")]
    [InlineData(Row + " { [Index] public static int A => 1; }", "WVL019")]
    public void Other_rules_report_the_remaining_attributes_once(string code, string rule) =>
        Assert.StartsWith(rule, Assert.Single(Library(code)));

    [Theory]
    [InlineData("[Index('Id')] " + Row + ";")]
    [InlineData("public record B<T> { [Index] public int A { get; init; } } " + Row + " : B<int>;")]
    [InlineData(Own + "public record B([property: Index] int A);")]
    [InlineData(Own + "[Index('A')] public record B(int A); class C { [Job] public void F() { } }")]
    [InlineData(Ef + "\n#pragma warning disable WVL066\n[Index(1)] " + Row + ";")]
    [InlineData("public class C { [Retry] public void F() { } }")]
    [InlineData("class C { [Retry] void F() { } Action G() => F; }")]
    [InlineData("class C { [Limit('a')] void F() { } void G() => F(); }")]
    [InlineData("class C { [Job, Retry] public void F() { } }")]
    [InlineData(
        "interface I { [Retry] void F(); } [Functions('a')] class C : I { [Function] public void F() { } }"
    )]
    [InlineData(
        "using Waverless.Functions; class C { [Retry] void F() { } FunctionContext? G() => null; }"
    )]
    public void An_attribute_that_can_have_an_effect_or_is_suppressed_is_accepted(string code) =>
        Assert.Empty(Library(code));

    private static string[] Library(string code) => new UserProgram(code).Problems;

    private static string[] Program(string code) =>
        new UserProgram(code, "return;") { Kind = OutputKind.ConsoleApplication }.Problems;
}
