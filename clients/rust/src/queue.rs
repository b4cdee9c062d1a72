use std::collections::VecDeque;

/// Added to the size of each item, so that the capacity also bounds the number of small ones.
const OVERHEAD_BYTES: usize = 64;

/// A FIFO queue whose capacity is in bytes.
#[derive(Debug)]
pub(crate) struct Queue<T> {
    items: VecDeque<(T, usize)>,
    bytes: usize,
    capacity: usize,
}

impl<T> Queue<T> {
    pub(crate) fn new(capacity: usize) -> Queue<T> {
        Queue { items: VecDeque::new(), bytes: 0, capacity }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    /// Returns whether an item of this size fits. An empty queue accepts any size.
    pub(crate) fn fits(&self, bytes: usize) -> bool {
        self.is_empty() || self.bytes + bytes <= self.capacity
    }

    /// Appends an item, whether or not it fits.
    pub(crate) fn push(&mut self, item: T, bytes: usize) {
        self.bytes += bytes + OVERHEAD_BYTES;
        self.items.push_back((item, bytes));
    }

    /// Removes the first item, and returns it with its size.
    pub(crate) fn pop(&mut self) -> Option<(T, usize)> {
        self.items.pop_front().inspect(|(_, bytes)| self.bytes -= bytes + OVERHEAD_BYTES)
    }
}
