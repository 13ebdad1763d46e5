namespace Waverless.Generators;

/// <summary>An index continues through a migration only if the code provably copies its values.</summary>
public sealed class EntityMigrationTests
{
    [Theory]
    [InlineData(true, "(Old old) => new New(old.Id, old.A, 1)")]
    [InlineData(true, "(Old old) => new New(B: 1, A: old.A, Id: old.Id)")]
    [InlineData(true, "(Old old) => new New(old.Id, 0, 1) { A = old.A }")]
    [InlineData(true, "(Old old) => { var b = old.B * 2; return new New(old.Id, old.A, b); }")]
    [InlineData(true, "Copy")]
    [InlineData(false, "Change")]
    [InlineData(false, "(Old old) => new New(old.Id, old.B, old.A)")]
    [InlineData(false, "(Old old) => new New(old.Id, old.A + 1, 1)")]
    [InlineData(false, "(Old old) => new New(old.Id, (byte)old.A, 1)")]
    [InlineData(false, "(Old old) => new New(old.Id, old.A, 1) { A = 2 }")]
    [InlineData(false, "(Old old) => new New(old.Id, old.A, 1) { Both = 2 }")]
    [InlineData(false, "(Old old) => new New(old.Id, old.A, 1) with { A = 2 }")]
    [InlineData(false, "(Old old) => new New(old.A)")]
    [InlineData(false, "(Old old) => { old.A++; return new New(old.Id, old.A, 1); }")]
    [InlineData(false, "(Old old) => { (old.A, _) = (1, 2); return new New(old.Id, old.A, 1); }")]
    [InlineData(false, "(Old old) => { old = new Old(); return new New(old.Id, old.A, 1); }")]
    [InlineData(
        false,
        "(Old old) => { if (old.B > 0) return new New(1, 0, 1); return new New(1, old.A, 1); }"
    )]
    public void The_generator_recognizes_copied_properties(bool isCopied, string converter)
    {
        var compiled = Compiled.Of(
            $$"""
            using Waverless.Entities;

            [Entity("a_{Id}")]
            public sealed partial class Old
            {
                public int Id { get; set; }
                [Index] public int A { get; set; }
                public int B { get; set; }
            }

            [Entity("a_{Id}")]
            public sealed partial record New(int Id, [property: Index] int A, int B)
            {
                internal New(int A) : this(1, -A, 1) { }

                internal int Both { init => A = B = value; }

                public static EntityMigration<New> Migration { get; } =
                    EntityMigration.From<Old, New>({{converter}});

                private static New Copy(Old old) => new(old.Id, old.A, 1);

                private static New Change(Old old) => new(old.Id, -old.A, 1);
            }
            """
        );

        Assert.Empty(compiled.Complaints);
        Assert.Equal(
            isCopied,
            compiled
                .Files["New.Entity.g.cs"]
                .Contains("IsCopiedByMigration", StringComparison.Ordinal)
        );
    }
}
