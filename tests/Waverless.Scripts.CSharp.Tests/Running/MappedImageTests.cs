using Waverless.Scripts.Sandboxes;

namespace Waverless.Scripts.CSharp.Running;

public sealed class MappedImageTests
{
    private const int SmallBytes = 64 << 10;

    [Theory]
    [InlineData(MappedImage.PagesMin, true)]
    [InlineData((int)(MappedImage.BytesMax / 12_000), false)]
    public void An_image_is_restored_exactly_and_mapped_only_within_the_limit(
        int pages,
        bool isMapped
    )
    {
        var (random, page) = (new Random(pages), ImagePages.PageBytes);
        var expected = new byte[2 * pages * page];
        int[] numbers = [.. Enumerable.Range(0, pages).Select(index => 2 * index)];
        Array.ForEach(numbers, number => random.NextBytes(expected.AsSpan(number * page, 8)));
        var image = ImagePages.Create(expected.Length, expected, numbers, [], []);
        using var basis = new BaseMemory(
            ImagePages.Create(pages * page, [], [], [], []),
            isPortable: false
        );
        using var memory = new LinearMemory(basis);

        for (var round = 0; round < MappedImage.RestoresMin + 4; round++)
        {
            memory.Restore(image);
            Assert.True(memory.Bytes.SequenceEqual(expected));
            for (var write = 0; write < 50; write++)
            {
                memory.Bytes[random.Next(expected.Length)]++;
            }

            memory.Scan();
        }

        memory.Restore(image);
        Assert.Equal(isMapped && basis.IsTracked, memory.FixedImage is not null);
        Assert.Equal(numbers, memory.Capture([], []).Numbers.ToArray());
    }

    [Fact]
    public void Memories_that_share_a_small_image_do_not_see_each_others_writes()
    {
        var random = new Random(1);
        var (image, expected) = SmallImage(random);
        using var basis = SmallBase();
        using var first = new LinearMemory(basis);
        using var second = new LinearMemory(basis);

        RestoreRepeatedly(first, image, MappedImage.SmallRestoresMin);
        RestoreRepeatedly(second, image, MappedImage.RestoresMin);
        random.NextBytes(first.Bytes);

        Assert.Equal(basis.IsTracked, second.FixedImage is not null);
        Assert.True(second.Bytes.SequenceEqual(expected));
        first.Dispose();
        random.NextBytes(second.Bytes);
        RestoreRepeatedly(second, image, 1);
        Assert.True(second.Bytes.SequenceEqual(expected));
    }

    [Fact]
    public void Small_images_beyond_the_limit_are_copied_until_a_file_is_released()
    {
        var random = new Random(2);
        using var basis = SmallBase();
        List<LinearMemory> memories = [];
        for (var count = 0; count <= WholeImage.FilesMax; count++)
        {
            var (image, expected) = SmallImage(random);
            memories.Add(new(basis));
            RestoreRepeatedly(memories[^1], image, MappedImage.SmallRestoresMin);
            Assert.True(memories[^1].Bytes.SequenceEqual(expected));
        }

        var mapped = memories.Count(memory => memory.FixedImage is not null);
        memories.ForEach(memory => memory.Dispose());
        using var later = new LinearMemory(basis);
        RestoreRepeatedly(later, SmallImage(random).Image, MappedImage.SmallRestoresMin);

        Assert.Equal(basis.IsTracked ? WholeImage.FilesMax : 0, mapped);
        Assert.Equal(basis.IsTracked, later.FixedImage is not null);
    }

    private static BaseMemory SmallBase() =>
        new(ImagePages.Create(SmallBytes, [], [], [], []), isPortable: false);

    private static (ImagePages Image, byte[] Bytes) SmallImage(Random random)
    {
        var bytes = new byte[SmallBytes];
        random.NextBytes(bytes.AsSpan(ImagePages.PageBytes, ImagePages.PageBytes));
        return (ImagePages.Create(bytes.Length, bytes, [1], [], []), bytes);
    }

    private static void RestoreRepeatedly(LinearMemory memory, ImagePages image, int times)
    {
        for (var time = 0; time < times; time++)
        {
            memory.Scan();
            memory.Restore(image);
        }
    }
}
