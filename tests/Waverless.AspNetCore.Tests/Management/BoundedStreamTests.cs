using CsCheck;

namespace Waverless.AspNetCore.Management;

public sealed class BoundedStreamTests
{
    [Fact]
    public void Content_within_the_limit_is_read_and_longer_content_throws()
    {
        Gen.Select(Gen.Byte.Array[0, 300], Gen.Int[0, 300], Gen.Int[1, 64])
            .Seeded()
            .Sample(
                (content, max, step) =>
                {
                    using var bounded = new BoundedStream(new MemoryStream(content), max);
                    using var copy = new MemoryStream();
                    try
                    {
                        bounded.CopyToAsync(copy, step).GetAwaiter().GetResult();
                        return content.Length <= max && content.SequenceEqual(copy.ToArray());
                    }
                    catch (UploadException refused)
                    {
                        return content.Length > max
                            && copy.Length <= max
                            && refused.Problem.Kind.Status == 413;
                    }
                }
            );
    }
}
