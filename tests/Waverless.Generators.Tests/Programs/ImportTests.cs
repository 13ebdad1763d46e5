namespace Waverless.Generators.Programs;

public sealed class ImportTests
{
    private const string Imports = "Waverless.Usings.g.cs";

    private const string Functions = """
        [Entity('order_{Id}')] public sealed partial record Order(int Id);

        [Functions('shop')]
        public static class Shop
        {
            [HttpTrigger(HttpVerb.Post), Writes('guest_{*}'), Writes<Order>]
            public static async Task GreetAsync(string name, FunctionContext context, IJobs jobs)
            {
                await context.SetTextAsync($'guest_{name}', 'arrived');
                await context.SaveAsync(new Order(1));
                await jobs.EnqueueAsync(ShopJobs.Report());
            }

            [Job, Timer('1h')] public static void Report() { }
        }
        """;

    [Theory]
    [InlineData("")]
    [InlineData(
        "class Job; class Timer; class Entity; class Message; record A(Job J, Timer T, Entity E);"
    )]
    [InlineData(
        "record A(Timer T, Index I, EventId E, [property: System.ComponentModel.DataAnnotations.Key] int K);"
    )]
    [InlineData(
        "using Own; record A(Job J, Message M) { int B => J.Own; } "
            + "namespace Own { record Job(int Own); class Message; }"
    )]
    [InlineData(
        "using Hangfire.Common; using Quartz; record A(Job J, IScheduler S) { int B => J.Own + S.Own; }"
    )]
    [InlineData("using Microsoft.EntityFrameworkCore; [Index(1)] class Row;")]
    [InlineData("using Job = System.String; record A(Job J) { int B => J.Length; }")]
    [InlineData(
        "using Waverless.Functions; using Waverless.Runtime; "
            + "[Functions('a')] class A { [Function] public void F(FunctionContext c) { } }"
    )]
    [InlineData(
        "record A(int Payload, JobState JobState) { object B => new "
            + "{ Job = Payload, C = JobState.Waiting }; }"
    )]
    public void Functions_need_no_usings_beside_other_code(string other)
    {
        var program = new UserProgram(Functions, other);

        Assert.Empty(program.Problems);
        Assert.Contains("shop/greet", program.Find("GeneratedShop.g.cs"));
    }

    [Theory]
    [InlineData("using Functions.Worker; record A(FunctionContext C) { int B => C.Own; }")]
    [InlineData("using NUnit; using Polly; [Retry('a'), Limit(1)] class A;")]
    [InlineData("class FunctionContext; record A(FunctionContext C, Timer T);")]
    [InlineData("namespace Workflow.Parts { class A { Workflow.Parts.A? B => null; } }")]
    [InlineData(
        "using Waverless.Jobs; record A(IJobs J) { object B() => new { Payload = J, Commit = 1 }; }"
    )]
    [InlineData(
        "using Marks = Waverless.Functions.FunctionsAttribute; "
            + "[Marks('a')] class A { object B => typeof(GeneratedA); }"
    )]
    public void A_project_whose_names_resolve_gets_no_imports(string source)
    {
        var program = new UserProgram(source);

        Assert.Empty(program.Problems);
        Assert.Null(program.Find(Imports));
    }

    [Theory]
    [InlineData(
        "using Hangfire.Common; record A(Job J) { int B => J.Own; }",
        "record C(Job J);",
        "'Job'"
    )]
    [InlineData("namespace Own { class Job; }", "record C(Job J);", "'Job'")]
    [InlineData("using Polly; [Limit(1)] class A;", "[Limit('a')] class C;", "'Limit")]
    [InlineData(
        "using NUnit; [Retry('a')] class A;",
        "class C { [Writes<C>] void F() { } }",
        "'Writes"
    )]
    public void A_name_with_another_meaning_is_not_imported(
        string other,
        string source,
        string name
    )
    {
        var problems = new UserProgram(other, source, "record D(IJobs Jobs);").Problems;

        Assert.NotEmpty(problems);
        Assert.All(problems, one => Assert.Matches($"^CS0246.*{name}", one));
    }

    [Fact]
    public void The_name_of_a_Razor_component_is_not_imported() =>
        Assert.Null(
            new UserProgram("record A(Job J);") { AdditionalFiles = ["/Pages/Job.razor"] }.Find(
                Imports
            )
        );

    [Fact]
    public void A_project_without_implicit_usings_gets_no_imports() =>
        Assert.Null(new UserProgram(Functions) { HasImports = false }.Find(Imports));

    [Theory]
    [InlineData("object F(object a) => a is not Workflow;")]
    [InlineData("object F(object a) => a switch { JobState.Waiting => 1, Payload => 2, _ => 3 };")]
    [InlineData("object F() => nameof(Revision) + typeof(List<KvKey[]>) + typeof(JobHandle<int>);")]
    [InlineData("void F() { try { } catch (StepFailedException) { } }")]
    [InlineData("public JobOptions? JobOptions { get; set; }")]
    public void A_type_is_found_in_each_kind_of_code(string member) =>
        Assert.Empty(new UserProgram($"class A {{ {member} }}").Problems);
}
