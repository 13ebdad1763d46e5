using System.Text.Json;
using Waverless.Entities.Shapes;
using Waverless.Functions;
using Waverless.Serialization;

namespace Waverless.Hosting.Values;

/// <summary>The changes of a type that the record of its earlier versions accepts.</summary>
public sealed class RecordedShapeTests
{
    [Flags]
    private enum Rights
    {
        None = 0,
        Read = 1,
        Write = 2,
        All = Read | Write,
    }

    [Flags]
    private enum MoreRights
    {
        None = 0,
        Read = 1,
        Write = 2,
        Delete = 4,
        All = Read | Write | Delete,
    }

    [Flags]
    private enum MovedRights
    {
        None = 0,
        Read = 1,
        Delete = 2,
        Write = 4,
        All = Read | Write | Delete,
    }

    private enum Size
    {
        Small,
        Count,
    }

    private enum LongerSize
    {
        Small,
        Large,
        Count,
    }

    [FormerMember(nameof(Count))]
    private enum DeclaredSize
    {
        Small,
        Large,
        Count,
    }

    [Fact]
    public void A_flag_can_be_added_at_the_end_although_a_combination_changes()
    {
        Assert.True(Accepts(typeof(Rights), typeof(MoreRights), typeof(Rights)));
        Assert.False(Accepts(typeof(Rights), typeof(MovedRights)));
    }

    [Fact]
    public void A_member_of_an_enum_can_retire_its_number()
    {
        Assert.True(Accepts(typeof(Size), typeof(DeclaredSize), typeof(Size)));
        Assert.False(Accepts(typeof(Size), typeof(LongerSize)));
    }

    [Fact]
    public void Only_a_version_that_both_adds_and_removes_a_member_is_refused()
    {
        Assert.True(
            Accepts(typeof(One.Card), typeof(Two.Card), typeof(Three.Card), typeof(One.Card))
        );
        Assert.False(Accepts(typeof(One.Card), typeof(Three.Card)));
        Assert.False(
            Accepts(typeof(One.Card), typeof(Two.Card), typeof(One.Card), typeof(Three.Card))
        );
    }

    [Fact]
    public void A_class_is_compared_under_each_member_that_has_it()
    {
        Assert.True(Accepts(typeof(Single<Size>), typeof(Pair<Size>)));
        Assert.False(Accepts(typeof(Single<Size>), typeof(Pair<LongerSize>)));
        Assert.False(Accepts(typeof(Pair<Size>), typeof(Single<LongerSize>)));
    }

    /// <summary>Returns whether the versions can start in the given order.</summary>
    private static bool Accepts(params Type[] versions)
    {
        var facts = ShapeFacts.Empty;
        try
        {
            foreach (var type in versions)
            {
                var shape = ValueShape.Of(JsonSerializerOptions.Web.GetTypeInfo(type));
                facts = ShapeFacts.Decode(facts.Accept("1", shape, hasMembers: true).Encode());
                Assert.Same(facts, facts.Accept("1", shape, hasMembers: true));
            }

            return true;
        }
        catch (MisfitException)
        {
            return false;
        }
    }

    private static class One
    {
        public sealed record Card(int Id, string? Fax);
    }

    private static class Two
    {
        public sealed record Card(int Id);
    }

    private static class Three
    {
        public sealed record Card(int Id, string? Email);
    }

    private sealed record Box<T>(T Size, List<Box<T>> Inner);

    private sealed record Single<T>(Box<T> Home);

    private sealed record Pair<T>(Box<T>? Work, Box<T> Home);
}
