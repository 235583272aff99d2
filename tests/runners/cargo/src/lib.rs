#[cfg(test)]
mod shop {
    use std::time::{Duration, Instant};

    #[test]
    fn passes() {}

    #[test]
    fn hurries() {
        let start = Instant::now();
        for _ in 0..2000 {
            std::fs::metadata(".").unwrap();
        }
        assert!(start.elapsed() <= Duration::from_millis(50), "too slow");
    }

    #[test]
    fn passes_too() {}
}
