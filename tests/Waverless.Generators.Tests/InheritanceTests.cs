namespace Waverless.Generators;

/// <summary>Generated code for functions that override a method.</summary>
public sealed class InheritanceTests
{
    // A native program keeps the attributes, such as [Authorize], only of methods that are named so.
    [Fact]
    public void Generated_code_lists_the_base_method_before_the_override()
    {
        var compiled = Compiled.Of(
            """
            public abstract class Template<T> { public abstract string Pay(T id); }

            [Functions("hr")]
            public sealed class Payroll : Template<int>
            {
                [Function] public override string Pay(int id) => "paid";
            }
            """
        );

        Assert.Empty(compiled.Complaints);
        Assert.Matches(
            @"typeof\(global::Template<int>\)\.GetMethod\(.*typeof\(global::Payroll\)\.GetMethod\(",
            string.Concat(compiled.Files.Values)
        );
    }
}
