using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using CsCheck;

namespace Waverless.Tidy;

/// <summary>Property checks have the same inputs in every run.</summary>
public sealed partial class SeedTests
{
    [Fact]
    public void Every_property_check_is_seeded() =>
        Assert.Empty(
            from file in Repository.CSharp("src", "tests", "samples")
            let text = Repository.Text(file)
            where
                text.Contains("using CsCheck;", StringComparison.Ordinal)
                && Unseeded().IsMatch(text)
            select file
        );

    [Fact]
    public void A_seeded_check_repeats_all_its_inputs()
    {
        var first = Inputs();

        Assert.Equal(first, Inputs());
        Assert.Equal(100, first.Distinct().Count());

        static Guid[] Inputs()
        {
            var inputs = new ConcurrentBag<Guid>();
            Gen.Guid.Seeded().Sample(inputs.Add, iter: 100);
            return [.. inputs.Order()];
        }
    }

    [GeneratedRegex(@"(?<!\.Seeded\(\)\s*)\.Sample\w*\(")]
    private static partial Regex Unseeded();
}
