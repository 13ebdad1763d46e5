using Waverless.Scripts.Sandboxes;

namespace Waverless.Scripts.CSharp.Running;

public sealed class MappedImageTests
{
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
}
